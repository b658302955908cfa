using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Import.Add.Hashing;

/// <summary>
/// Hashing state of one file. One thread at a time reads the file sequentially and computes its SHA-256; any thread can
/// hash its pieces, in any order. The piece length is in bytes, <c>v1</c> receives each piece's SHA-1, and
/// <c>padded</c> tells whether the last v1 piece is padded with zeros.
/// </summary>
internal sealed class FileHashState(ScannedFile file, long pieceLength, Memory<byte> v1, bool padded) : IDisposable
{
    private readonly int _pieces = (int)PieceLength.CountPieces(file.Bytes, pieceLength);
    private IncrementalHash? _fileHash;
    private ChecksumVerifier? _verifier;
    private byte[] _layer = [];
    private Hash256 _root;
    private int _pendingHashes;

    public ScannedFile File => file;
    /// <summary>The file's path after following links; null until that is needed.</summary>
    public string? TargetPath { get; set; }
    public int NextPiece { get; set; }
    /// <summary>Whether the file was read to its end without changing.</summary>
    public bool IsRead { get; private set; }
    /// <summary>The file's handle, which is open only while the file is being read.</summary>
    public SafeFileHandle? Handle { get; set; }
    /// <summary>SHA-256 of the file; valid once it has been read.</summary>
    public Hash256 Sha256 { get; private set; }

    /// <summary>The recorded checksums that the file does not match; valid once it has been read.</summary>
    public ImmutableArray<FileChecksum> Mismatches { get; private set; } = [];

    public void Start(SafeFileHandle handle)
    {
        Handle = handle;
        _fileHash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        _verifier = new ChecksumVerifier(file);
        if (_pieces > 1) _layer = new byte[_pieces * Hash256.Size];
        _pendingHashes = _pieces + 1;
    }

    public void AppendToFileHash(ReadOnlySpan<byte> block)
    {
        _fileHash!.AppendData(block);
        _verifier!.Append(block);
    }

    /// <summary>Finishes the file's SHA-256; true if all of the file's hashes are now known.</summary>
    public bool FinishFileHash()
    {
        Sha256 = new Hash256(_fileHash!.GetHashAndReset());
        Mismatches = _verifier!.Finish(Sha256);
        IsRead = true;
        Dispose();
        return Interlocked.Decrement(ref _pendingHashes) == 0;
    }

    /// <summary>Stores a piece's BitTorrent v1 and v2 hashes; true if all the file's hashes are now known.</summary>
    public bool FinishPiece(int index, PieceHasher hasher)
    {
        var leaves = hasher.Finish(padded, v1.Span.Slice(index * Sha1.Size, Sha1.Size));
        if (_pieces == 1) _root = MerkleTree.ComputeSmallFileRoot(leaves);
        else MerkleTree.ComputePieceHash(leaves, pieceLength).CopyTo(_layer.AsSpan(index * Hash256.Size));
        return Interlocked.Decrement(ref _pendingHashes) == 0;
    }

    /// <summary>Creates the file's entry for the hash cache. All its hashes must be known.</summary>
    public CachedFileHashes ToJournalEntry() => new(
        file.FullPath, file.Bytes, file.Stamp.ModifiedNs, file.Stamp.ChangedNs, file.Stamp.Inode, Sha256, _root,
        v1.ToArray(), _layer);

    /// <summary>
    /// Loads cached hashes, so the file need not be read. False if they cover another number of pieces, or do not
    /// confirm all recorded checksums of a file that can be read again.
    /// </summary>
    public bool TryRestore(CachedFileHashes saved)
    {
        var layer = _pieces > 1 ? _pieces * Hash256.Size : 0;
        if (saved.PiecesV1.Length != v1.Length || saved.Layer.Length != layer) return false;
        var unconfirmed = ChecksumVerifier.ListUnconfirmed(file, saved.Sha256);
        if (!unconfirmed.IsEmpty && !file.IsPartial) return false;
        Mismatches = unconfirmed;
        saved.PiecesV1.CopyTo(v1);
        (Sha256, _root, _layer, IsRead) = (saved.Sha256, saved.Root, saved.Layer, true);
        return true;
    }

    /// <summary>Returns the file's Merkle root and piece layer. All its hashes must be known.</summary>
    public HashedFile ToHashedFile()
    {
        var root = _pieces > 1 ? MerkleTree.ComputeLargeFileRoot(_layer, pieceLength) : _root;
        return new HashedFile(file.Path, file.Bytes, root, _layer);
    }

    public void Dispose()
    {
        _fileHash?.Dispose();
        _verifier?.Dispose();
        Handle?.Dispose();
        (_fileHash, _verifier, Handle) = (null, null, null);
    }
}
