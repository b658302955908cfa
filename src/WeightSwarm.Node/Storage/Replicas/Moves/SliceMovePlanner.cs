using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Replicas.Moves;

/// <summary>
/// Slices of one model to move to another donated folder on this node. If the target folder already has them, nothing
/// needs to be copied.
/// </summary>
internal sealed record SliceMove(LocalReplica Replica, ReplicaFolder Source, Guid Target, List<int> Slices);

/// <summary>
/// Plans how to free space in a donated folder by moving slices to this node's other donated folders, as far as they
/// fit. Use one instance for a whole planning round, so that no free space is allocated twice.
/// </summary>
internal sealed class SliceMovePlanner(
    ReplicaTable table, ImmutableArray<DonationStatus> donations, long nowMs, Func<Guid, bool> usesSliceFiles,
    LocalCopyValues values)
{
    // For each target, the files that it has or will have in full. Identical files become hard links to them.
    private readonly Dictionary<Guid, HashSet<(Hash256 Root, long Bytes)>> _wholeFiles = [];
    private readonly List<SliceMove> _moves = [];
    private readonly Dictionary<Guid, long> _freeBytes = donations.Where(d => d.AcceptsSlices)
        .ToDictionary(d => d.Donation.Id, table.GetUsableBytes);

    /// <summary>The planned moves, in the order in which to carry them out.</summary>
    public IEnumerable<SliceMove> Moves => _moves.Concat(FindSplitSlices());

    /// <summary>The bytes that the planned moves will write to each donated folder, by its id.</summary>
    public Dictionary<Guid, long> PlannedBytes { get; } = [];

    /// <summary>
    /// Plans moves out of a donated folder, and returns a request for the space still to be freed. Redundant copies
    /// (<see cref="ReplicaFolder.Duplicates"/>) are dealt with first, and never appear in that request.
    /// <paramref name="useOtherDonations"/> is false if the whole node is being emptied.
    /// </summary>
    public FreeUpSpaceRequest Plan(DonationStatus source, FreeUpSpaceRequest demand, bool useOtherDonations)
    {
        var folders = table.ListFolders(source.Donation.Id).OrderBy(each => each.Folder.Key.Model).ToList();
        var usable = folders.Where(each => nowMs >= each.Folder.RetryAtMs).ToList();
        var wanted = demand.Bytes;
        foreach (var (replica, folder) in usable)
            foreach (var slice in folder.Duplicates.Slices)
                if (wanted > 0 && replica[slice] == SliceState.Held && replica.GetFolder(slice) is var main
                    && main != folder && IsHealthy(main.Donation!.Value))
                    // Duplicates that cannot be deleted yet still count, or ever more slices would be moved.
                    wanted -= folder is { IsWritable: true, IsAlias: false }
                        ? Add(replica, folder, main.Donation.Value, slice) : replica.Entry.GetSliceBytes(slice);

        var left = folders.ToDictionary(
            each => each.Folder.Key.Model, each => each.Replica.GetSlicesIn(each.Folder, each.Replica.Held));
        // Another folder on the same volume does not relieve that volume.
        bool Relieves(DonationStatus other) => demand.Reason != ReleaseReason.LowSpace || other.Volume != source.Volume;
        var targets = donations.Where(d => useOtherDonations && d.AcceptsSlices && d != source && Relieves(d)).ToList();
        // The most valuable slices move first, because the rest may be erased, or fail with the disk.
        var byValue =
            from each in usable
            where targets.Count > 0
            from slices in left[each.Folder.Key.Model].Slices.GroupBy(slice => values.Get(each.Replica, slice).Value)
            orderby slices.Key descending
            select (each.Replica, each.Folder, slices);
        foreach (var (replica, folder, slices) in byValue.ToList())
            wanted = PlanModel(replica, folder, slices, targets, left, wanted);
        return demand with
        {
            Bytes = demand.Bytes == long.MaxValue ? long.MaxValue : wanted,
            From = left.Where(model => wanted > 0 && !model.Value.IsEmpty).ToImmutableSortedDictionary(),
        };
    }

    /// <summary>
    /// Finds slices whose pieces are spread over several folders, as happens after a change of slice size, and lists
    /// the moves that bring each into one folder. The next disk scan can then find them complete. Each move is tried
    /// once.
    /// </summary>
    private IEnumerable<SliceMove> FindSplitSlices() =>
        from replica in table.Models.Values
        where replica.Folders.Length > 1
        from source in replica.Folders
        where nowMs >= source.RetryAtMs
        from slice in source.Partial.Slices.Except(source.CopiedPartials)
        let target = replica.GetFolder(slice)
        where replica[slice] == SliceState.Missing && target != source && target.IsWritable
        select new SliceMove(replica, source, target.Donation!.Value, [slice]);

    private long PlanModel(
        LocalReplica replica, ReplicaFolder folder, IEnumerable<int> slices, List<DonationStatus> targets,
        Dictionary<Hash256, SliceSet> left, long wanted)
    {
        var (model, moved) = (folder.Key.Model, new Dictionary<int, Guid>());
        var excluded = table.ListUnavailableDonations(model);
        var order = targets.Select(target => target.Donation.Id).Except(excluded)
            .OrderByDescending(id => replica.Folders.Any(each => each.Donation == id))
            .ThenByDescending(id => _freeBytes[id]).ToList();
        var files = replica.Content.Metainfo.Files.Where(file => file.Bytes >= DeduplicationCandidateFile.MinBytes)
            .ToList();
        foreach (var slice in slices.TakeWhile(_ => wanted > 0))
        {
            long GetBytes(Guid target) => replica.Entry.GetSliceBytes(slice) - files
                .Where(each => GetWholeFiles(target).Contains((each.PiecesRoot, each.Bytes)))
                .Sum(each => LocalCopyValues.GetOverlapBytes(replica.Entry, each, slice));
            bool IsMovingTo(ReplicaFolder each) => each == replica.MoveTarget && replica.Moving.Contains(slice);
            // The space of a running or interrupted move is taken already.
            var started = replica.Folders.Where(each => order.Contains(each.Donation!.Value))
                .FirstOrDefault(each => each.Duplicates.Contains(slice) || IsMovingTo(each));
            var target = started?.Donation
                ?? order.Where(id => _freeBytes[id] >= GetBytes(id)).OrderBy(GetBytes).Cast<Guid?>().FirstOrDefault();
            if (target is not { } id) continue;
            if (started is null)
            {
                _freeBytes[id] -= GetBytes(id);
                PlannedBytes[id] = PlannedBytes.GetValueOrDefault(id) + GetBytes(id);
            }
            wanted -= Add(replica, folder, id, slice);
            moved[slice] = id;
        }
        left[model] = SliceSet.Create(left[model].Slices.Except(moved.Keys));
        Guid? GetHome(int slice) => moved.TryGetValue(slice, out var id) ? id
            : replica.Held.Contains(slice) ? replica.GetFolder(slice).Donation : null;
        foreach (var file in files)
            if (replica.Entry.GetSlices(file.FirstPiece, file.Pieces).Select(GetHome).Distinct()
                    .ToList() is [{ } home] && order.Contains(home) && !usesSliceFiles(home))
                GetWholeFiles(home).Add((file.PiecesRoot, file.Bytes));
        return wanted;
    }

    private HashSet<(Hash256 Root, long Bytes)> GetWholeFiles(Guid target) =>
        _wholeFiles.TryGetValue(target, out var known) ? known : _wholeFiles[target] =
        [
            .. table.ListFolders(target).SelectMany(each => DeduplicationCandidateFile.List(each.Replica, each.Folder))
                .Where(file => file.IsHeld).Select(file => (file.Layout.PiecesRoot, file.Layout.Bytes)),
        ];

    private bool IsHealthy(Guid donation) =>
        donations.Any(d => d.Donation.Id == donation && d.State == DonationState.Present);

    /// <summary>Adds a slice to the plan, and returns its size in bytes.</summary>
    private long Add(LocalReplica replica, ReplicaFolder source, Guid target, int slice)
    {
        if (_moves.Count == 0 || (_moves[^1].Source, _moves[^1].Target) != (source, target))
            _moves.Add(new SliceMove(replica, source, target, []));
        _moves[^1].Slices.Add(slice);
        return replica.Entry.GetSliceBytes(slice);
    }
}
