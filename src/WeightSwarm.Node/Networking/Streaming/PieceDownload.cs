using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Networking.Streaming;

/// <summary>Stores an unverified block at an offset in its piece. Calls do not overlap.</summary>
public delegate void PieceBlockWriter(int offset, ReadOnlySpan<byte> block);

/// <summary>
/// Assembles a piece from the blocks of any holders. Blocks become readable when the complete piece matches its hash,
/// or one by one once a holder has sent their hashes. Thread-safe.
/// </summary>
public sealed class PieceDownload
{
    // A holder rejects requests while it starts. Repairing a damaged piece takes it longer.
    private static readonly TimeSpan _afterRejection = TimeSpan.FromSeconds(2), _afterDamage = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly Metainfo _metainfo;
    private readonly PieceBlockWriter _write;
    private readonly TimeProvider _time;
    private readonly int _bytes;
    private readonly byte[] _leaves;
    private readonly HolderPipeline?[] _senders;

    // For each block, its requests in flight, plus one if it has arrived.
    private readonly byte[] _claims;
    private readonly Dictionary<HolderPipeline, (long Since, TimeSpan Duration)> _avoided = [];
    private TaskCompletionSource? _progress;
    private HolderPipeline? _onlySender;
    private int _missing;
    private volatile bool _isStopped, _hasVerifiedLeaves;

    /// <summary>Creates a piece without blocks. It is fetched while a <see cref="PieceDemand"/> lists it.</summary>
    public PieceDownload(Metainfo metainfo, int piece, PieceBlockWriter write, TimeProvider time)
    {
        (_metainfo, Piece, _write, _time) = (metainfo, piece, write, time);
        _bytes = (int)metainfo.GetPieceBytes(piece);
        _missing = (int)MerkleTree.CountLeaves(_bytes);
        _leaves = new byte[_missing * Hash256.Size];
        _senders = new HolderPipeline?[_missing];
        _claims = new byte[_missing];
    }

    /// <summary>The hashes of the piece's blocks; null until they have been verified.</summary>
    public byte[]? Leaves => _hasVerifiedLeaves ? _leaves : null;

    /// <summary>Whether <see cref="Stop"/> was called, or a block could not be written.</summary>
    public bool IsStopped => _isStopped;

    /// <summary>Whether any block has been requested or has arrived.</summary>
    public bool HasStarted
    {
        get
        {
            lock (_lock) return _claims.AsSpan().ContainsAnyExcept((byte)0);
        }
    }

    internal int Piece { get; }

    internal bool IsPending => !_isStopped && Volatile.Read(ref _missing) > 0;

    /// <summary>Counts the verified bytes from a block's offset on, in at most a given number of blocks.</summary>
    public int CountReadable(int offset, int maxBlocks)
    {
        lock (_lock)
        {
            if (!_hasVerifiedLeaves) return 0;
            var end = offset / PeerWire.BlockBytes;
            var limit = Math.Min(end + maxBlocks, _senders.Length);
            while (end < limit && _senders[end] is not null) end++;
            return Math.Min(end * PeerWire.BlockBytes, _bytes) - offset;
        }
    }

    /// <summary>Returns a task that ends when the byte at an offset may have become readable.</summary>
    public Task WaitAsync(int offset)
    {
        lock (_lock)
        {
            if (_hasVerifiedLeaves && HasArrived(offset)) return Task.CompletedTask;
            _progress ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _progress.Task;
        }
    }

    /// <summary>Ends the download. Nothing is written afterwards.</summary>
    public void Stop()
    {
        lock (_lock) _isStopped = true;
    }

    internal int GetBlockBytes(int offset) => Math.Min(PeerWire.BlockBytes, _bytes - offset);

    internal bool HasArrived(int offset)
    {
        lock (_lock) return _senders[offset / PeerWire.BlockBytes] is not null;
    }

    /// <summary>Whether blocks may be requested from a holder now.</summary>
    internal bool Accepts(HolderPipeline holder)
    {
        lock (_lock)
        {
            if (_onlySender is { } only && (!only.IsConnected || IsAvoided(only))) _onlySender = null;
            return !IsAvoided(holder) && (_onlySender is null || _onlySender == holder);
        }
    }

    /// <summary>Returns the offset of the next block to request for a reader at an offset; null if none.</summary>
    internal int? FindUnclaimed(int readerOffset)
    {
        lock (_lock)
        {
            var block = Array.IndexOf(_claims, (byte)0, readerOffset / PeerWire.BlockBytes);
            // The blocks before the reader's are needed only to verify the piece.
            if (block < 0 && !_hasVerifiedLeaves) block = Array.IndexOf(_claims, (byte)0);
            return block < 0 ? null : block * PeerWire.BlockBytes;
        }
    }

    /// <summary>Counts a request for a block, until <see cref="Unclaim"/>.</summary>
    internal void Claim(int offset)
    {
        lock (_lock) _claims[offset / PeerWire.BlockBytes]++;
    }

    internal void Unclaim(int offset)
    {
        lock (_lock) _claims[offset / PeerWire.BlockBytes]--;
    }

    internal void OnRejected(HolderPipeline holder)
    {
        lock (_lock)
            if (!IsAvoided(holder)) Avoid(holder, _afterRejection);
    }

    /// <summary>Stores a requested block, unless it has arrived before or is known to be wrong.</summary>
    /// <exception cref="InvalidDataException">The block has the wrong size.</exception>
    internal void Add(HolderPipeline sender, int offset, ReadOnlySpan<byte> data)
    {
        if (data.Length != GetBlockBytes(offset)) throw new InvalidDataException("the block has the wrong size");
        var (block, hash) = (offset / PeerWire.BlockBytes, MerkleTree.HashLeaf(data));
        lock (_lock)
        {
            if (_isStopped || _senders[block] is not null) return;
            if (!_hasVerifiedLeaves) hash.CopyTo(_leaves.AsSpan(block * Hash256.Size));
            if (hash != GetLeaf(_leaves, block))
            {
                Avoid(sender, _afterDamage);
                return;
            }
            try
            {
                _write(offset, data);
            }
            catch (Exception e) when (Disk.IsError(e))
            {
                _isStopped = true;
                return;
            }
            _senders[block] = sender;
            _claims[block]++;
            if (--_missing == 0 && !_hasVerifiedLeaves) VerifyComplete();
            if (_hasVerifiedLeaves) ReportProgress();
        }
    }

    /// <summary>Takes the hashes of all blocks from a holder. Does nothing unless they match the piece's.</summary>
    internal void OfferLeaves(ReadOnlySpan<byte> leaves)
    {
        if (leaves.Length != _leaves.Length || !PieceHashCheck.HasLeaves(_metainfo, Piece, leaves)) return;
        lock (_lock)
        {
            if (_hasVerifiedLeaves) return;
            for (var block = 0; block < _senders.Length; block++)
            {
                if (_senders[block] is not { } sender || GetLeaf(leaves, block) == GetLeaf(_leaves, block)) continue;
                Avoid(sender, _afterDamage);
                Forget(block);
            }
            leaves.CopyTo(_leaves);
            (_hasVerifiedLeaves, _onlySender) = (true, null);
            ReportProgress();
        }
    }

    private static Hash256 GetLeaf(ReadOnlySpan<byte> leaves, int block) =>
        new(leaves.Slice(block * Hash256.Size, Hash256.Size));

    private void VerifyComplete()
    {
        _hasVerifiedLeaves = PieceHashCheck.HasLeaves(_metainfo, Piece, _leaves);
        if (_hasVerifiedLeaves) return;
        // The piece's hash does not show which block is wrong. Once one holder has sent them all, it shows who is.
        var (main, count) = _senders.CountBy(sender => sender!).MaxBy(sender => sender.Value);
        _onlySender = count < _senders.Length ? main : null;
        if (_onlySender is null) Avoid(main, _afterDamage);
        for (var block = 0; block < _senders.Length; block++)
            if (_senders[block] != _onlySender) Forget(block);
    }

    private void Forget(int block)
    {
        _senders[block] = null;
        _claims[block]--;
        _missing++;
    }

    private void Avoid(HolderPipeline holder, TimeSpan duration) => _avoided[holder] = (_time.GetTimestamp(), duration);

    private bool IsAvoided(HolderPipeline holder) =>
        _avoided.TryGetValue(holder, out var avoided) && _time.GetElapsedTime(avoided.Since) < avoided.Duration;

    private void ReportProgress()
    {
        _progress?.SetResult();
        _progress = null;
    }
}
