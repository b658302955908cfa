using System.Security.Cryptography;
using WeightSwarm.Core.Content.Torrents;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>
/// Checks piece hashes as a file's bytes stream past, starting at a file offset. The engine verifies every piece
/// anyway, but does not report which source sent bad data. Pieces whose first byte was not seen are skipped.
/// </summary>
public sealed class StreamingPieceVerifier(Metainfo metainfo, MetainfoFileEntry file, long offset) : IDisposable
{
    private static readonly byte[] _zeros = new byte[64 << 10];

    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA1);
    private bool _sawStart;

    /// <summary>Offset of the next expected byte.</summary>
    public long Offset { get; private set; } = offset;

    /// <summary>The first piece that had a wrong hash; null if none.</summary>
    public int? BadPiece { get; private set; }

    /// <summary>Hashes the next bytes of the file.</summary>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var inPiece = Offset % metainfo.PieceLength;
            if (inPiece == 0) _sawStart = true;
            var end = Math.Min(file.Bytes, Offset - inPiece + metainfo.PieceLength);
            var chunk = bytes[..(int)Math.Min(bytes.Length, end - Offset)];
            if (_sawStart) _hash.AppendData(chunk);
            Offset += chunk.Length;
            bytes = bytes[chunk.Length..];
            if (Offset == end) FinishPiece();
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _hash.Dispose();

    private void FinishPiece()
    {
        if (!_sawStart) return;
        _sawStart = false;
        var piece = file.FirstPiece + (int)((Offset - 1) / metainfo.PieceLength);
        var inPiece = (Offset - 1) % metainfo.PieceLength + 1;
        for (var pad = metainfo.GetPieceV1Bytes(piece) - inPiece; pad > 0; pad -= Math.Min(pad, _zeros.Length))
            _hash.AppendData(_zeros.AsSpan(0, (int)Math.Min(pad, _zeros.Length)));
        Span<byte> sha1 = stackalloc byte[SHA1.HashSizeInBytes];
        _hash.GetHashAndReset(sha1);
        if (!sha1.SequenceEqual(metainfo.GetPieceHashV1(piece))) BadPiece ??= piece;
    }
}
