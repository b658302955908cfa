namespace WeightSwarm.Torrent.Engine;

/// <summary>
/// One torrent's share of the <see cref="MerkleTreeMemoryBudget"/>. A file is downloaded only once memory is reserved
/// for its Merkle tree, which libtorrent keeps until the torrent is unloaded. Guarded by the torrent's lock, except
/// where noted.
/// </summary>
internal sealed class MerkleTreeMemoryReservations(
    RegisteredTorrent owner, MerkleTreeMemoryBudget budget, TorrentMemoryLimits limits)
{
    private readonly HashSet<FilePieceRange> _admitted = [];
    private readonly List<FilePieceRange> _waiting = [];
    private long _budgetedBytes, _firstReservedAt;

    private readonly record struct FilePieceRange(int Start, int End, long TreeBytes);

    /// <summary>Whether <see cref="Admit"/> has let any file start downloading. Thread-safe.</summary>
    public bool Any { get; private set; }

    /// <summary>Whether the torrent has reserved any memory. Thread-safe.</summary>
    public bool UsesBudget => Interlocked.Read(ref _budgetedBytes) > 0;

    /// <summary>The time since the torrent first reserved memory for Merkle trees. Thread-safe.</summary>
    public TimeSpan ReservationAge => limits.Time.GetElapsedTime(Interlocked.Read(ref _firstReservedAt));

    /// <summary>The first piece of the next file that is waiting for memory; null if none is.</summary>
    public int? NextWaitingPiece => _waiting.Count > 0 ? _waiting[0].Start : null;

    /// <summary>Whether all wanted pieces are in files that are waiting for Merkle tree memory.</summary>
    public bool IsBlocked { get; private set; }

    /// <summary>Reserves memory for the Merkle tree of each file that has pieces to download.</summary>
    /// <param name="priorities">One byte per piece; set to 0 for the pieces of files that must wait for memory.</param>
    /// <param name="isFetchingIn">Whether any piece from a start to an end index is wanted and missing.</param>
    /// <param name="firstPiece">Files are considered in order from this piece, wrapping around.</param>
    public void Admit(Span<byte> priorities, Func<int, int, bool> isFetchingIn, int firstPiece)
    {
        if (owner.Stored is not { } stored) return;
        List<FilePieceRange> wanted = [];
        for (var (index, start) = (0, 0); index < stored.FilePieces.Count; start += stored.FilePieces[index++])
            if (start + stored.FilePieces[index] is var end && end > start && isFetchingIn(start, end))
                wanted.Add(new FilePieceRange(start, end, TorrentMemoryEstimate.ForTree(stored, index)));
        _waiting.Clear();
        var canFetch = false;
        foreach (var file in wanted.OrderBy(file => file.Start < firstPiece))
            if (_admitted.Contains(file) || TryAdmit(file)) Any = canFetch = true;
            else _waiting.Add(file);
        foreach (var file in _waiting) priorities[file.Start..file.End].Clear();
        if (_waiting.Count == 0) budget.StopWaiting(owner);
        IsBlocked = _waiting.Count > 0 && !canFetch;
    }

    public bool IsWaiting(int piece) => _waiting.Exists(file => piece >= file.Start && piece < file.End);

    /// <summary>Returns the size in bytes of the Merkle trees of files that are no longer being downloaded.</summary>
    public long MeasureStaleTrees(Func<int, int, bool> isFetchingIn) =>
        _admitted.Sum(file => isFetchingIn(file.Start, file.End) ? 0 : file.TreeBytes);

    /// <summary>Releases the memory reserved for this torrent's Merkle trees. Idempotent and thread-safe.</summary>
    public void Release() => budget.Release(Interlocked.Exchange(ref _budgetedBytes, 0));

    private bool TryAdmit(FilePieceRange file)
    {
        if (file.TreeBytes > limits.SmallTreeBytes)
        {
            if (!budget.TryReserve(owner, file.TreeBytes)) return false;
            if (!UsesBudget) Interlocked.Exchange(ref _firstReservedAt, limits.Time.GetTimestamp());
            Interlocked.Add(ref _budgetedBytes, file.TreeBytes);
        }
        return _admitted.Add(file);
    }
}
