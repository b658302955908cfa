using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Import.Add.Scanning;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Import.Add.Hashing;

/// <summary>
/// Hashing state of one file. One thread at a time reads the file sequentially and computes its SHA-256; any thread can
/// hash its pieces, in any order.
/// </summary>
/// <param name="file">The scanned file.</param>
/// <param name="pieceLength">Piece length in bytes.</param>
/// <param name="v1">Receives the SHA-1 of each piece.</param>
/// <param name="padded">Whether the last v1 piece is padded with zeros.</param>
internal sealed class HashedFileState(ScannedFile file, long pieceLength, Memory<byte> v1, bool padded) : IDisposable
{
    private readonly int _pieces = (int)PieceLength.Count(file.Bytes, pieceLength);
    private IncrementalHash? _whole;
    private byte[] _layer = [];
    private Hash256 _root;
    private int _left;

    public ScannedFile File => file;
    /// <summary>The piece to read next.</summary>
    public int NextPiece { get; set; }
    /// <summary>Whether the file was read to its end without changing.</summary>
    public bool IsRead { get; private set; }
    /// <summary>Open while the file is being read.</summary>
    public SafeFileHandle? Handle { get; set; }
    /// <summary>SHA-256 of the file; valid once it has been read.</summary>
    public Hash256 Sha256 { get; private set; }

    /// <summary>Initialises the hash state for an opened file.</summary>
    public void Begin(SafeFileHandle handle)
    {
        Handle = handle;
        _whole = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        if (_pieces > 1) _layer = new byte[_pieces * Hash256.Size];
        _left = _pieces + 1;
    }

    /// <summary>Appends the next block to the file's SHA-256.</summary>
    public void Chain(ReadOnlySpan<byte> block) => _whole!.AppendData(block);

    /// <summary>Finishes the file's SHA-256; true if all of the file's hashes are now known.</summary>
    public bool EndChain()
    {
        Sha256 = new Hash256(_whole!.GetHashAndReset());
        IsRead = true;
        Dispose();
        return Interlocked.Decrement(ref _left) == 0;
    }

    /// <summary>Stores the v1 and v2 hashes of the piece in the hasher; true if all hashes are now known.</summary>
    public bool EndPiece(int index, PieceHasher hasher)
    {
        var leaves = hasher.End(padded, v1.Span.Slice(index * Sha1.Size, Sha1.Size));
        if (_pieces == 1) _root = MerkleTree.SmallFileRoot(leaves);
        else MerkleTree.PieceHash(leaves, pieceLength).CopyTo(_layer.AsSpan(index * Hash256.Size));
        return Interlocked.Decrement(ref _left) == 0;
    }

    /// <summary>Creates the journal entry for a later run. Requires all hashes to be known.</summary>
    public IngestedFile ToKept() => new(
        file.FullPath, file.Bytes, file.Stamp.ModifiedNs, file.Stamp.ChangedNs, file.Stamp.Inode, Sha256, _root,
        v1.ToArray(), _layer);

    /// <summary>
    /// Restores the hashes from an earlier run instead of reading; false if their sizes do not match.
    /// </summary>
    public bool TryTake(IngestedFile kept)
    {
        var layer = _pieces > 1 ? _pieces * Hash256.Size : 0;
        if (kept.PiecesV1.Length != v1.Length || kept.Layer.Length != layer) return false;
        kept.PiecesV1.CopyTo(v1);
        (Sha256, _root, _layer, IsRead) = (kept.Sha256, kept.Root, kept.Layer, true);
        return true;
    }

    /// <summary>Returns the file's torrent data. Requires all hashes to be known.</summary>
    public HashedFile Hashed()
    {
        var root = _pieces > 1 ? MerkleTree.LargeFileRoot(_layer, pieceLength) : _root;
        return new HashedFile(file.Path, file.Bytes, root, _layer);
    }

    public void Dispose()
    {
        _whole?.Dispose();
        Handle?.Dispose();
        (_whole, Handle) = (null, null);
    }
}
