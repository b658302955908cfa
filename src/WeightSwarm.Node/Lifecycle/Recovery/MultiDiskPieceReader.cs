using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>Reads each piece from the first disk on which it matches its hash. Holds one piece in memory.</summary>
public sealed class MultiDiskPieceReader(Metainfo metainfo, RecoverableModel model) : IDisposable
{
    private readonly List<FolderPieceReader> _sources =
        [.. model.Folders.Select(f => FolderPieceReader.Open(metainfo, f, model))];
    private readonly Lazy<byte[]> _buffer = new(() => new byte[metainfo.PieceLength]);
    private readonly Dictionary<(int Bytes, bool IsWholeFile), Hash256> _zeroHashes = [];
    private readonly Dictionary<FolderPieceReader, int> _damaged = [];

    /// <summary>The read errors and damaged pieces so far, at most two lines per folder.</summary>
    public IEnumerable<string> Warnings => _sources.Where(source => source.Error is not null)
        .Select(source => $"cannot read everything in {source.Folder}: {source.Error}")
        .Concat(_damaged.Select(pair =>
            $"{pair.Key.Folder} has {pair.Value} damaged or unfinished {(pair.Value == 1 ? "piece" : "pieces")}"));

    /// <summary>Whether any disk has data where the piece belongs; it is not verified.</summary>
    public bool HasData(int piece) => _sources.Exists(source => source.HasData(piece));

    /// <summary>Whether another folder has a piece with the right hash.</summary>
    public bool IsIntactIn(FolderPieceReader source, int piece) =>
        source.TryRead(piece, GetBuffer(piece)) && ComputeHash(piece) == metainfo.GetPieceHashV2(piece);

    /// <summary>Returns the verified piece, valid until the next call; empty if no disk has it intact.</summary>
    public ReadOnlySpan<byte> Read(int piece)
    {
        var buffer = GetBuffer(piece);
        foreach (var source in _sources)
        {
            // All zeros means a hole that was filled in when the file was copied, not damage.
            if (!source.TryRead(piece, buffer) || !buffer.ContainsAnyExcept((byte)0)) continue;
            if (ComputeHash(piece) == metainfo.GetPieceHashV2(piece)) return buffer;
            _damaged[source] = _damaged.GetValueOrDefault(source) + 1;
        }
        // Only the hash distinguishes a genuine all-zero piece from a hole.
        buffer.Clear();
        var shape = (buffer.Length, IsWholeFile(piece));
        if (!_zeroHashes.TryGetValue(shape, out var zeros)) _zeroHashes[shape] = zeros = ComputeHash(piece);
        return zeros == metainfo.GetPieceHashV2(piece) ? buffer : [];
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var source in _sources) source.Dispose();
    }

    private Span<byte> GetBuffer(int piece) => _buffer.Value.AsSpan(0, (int)metainfo.GetPieceBytes(piece));

    private bool IsWholeFile(int piece) => metainfo.Files[metainfo.GetFileIndex(piece)].Pieces == 1;

    private Hash256 ComputeHash(int piece) => PieceHashCheck.ComputeHash(metainfo, piece, GetBuffer(piece));
}
