using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Tests.Core.Replication.Planning;

/// <summary>
/// Runs the planners of a few nodes in rounds of a minute, with the default timers and a target of two, and counts the
/// bytes on their disks. Node 0 adds every model. A fetch takes two rounds, and a node stores each file once.
/// </summary>
internal sealed class RevisionNetwork(int seed, long sliceBytes, params long[] capacities)
{
    private const long RoundMs = 60_000;

    private readonly SortedDictionary<Hash256, Revision> _models = [];
    private long _nowMs = 1_000_000_000;

    private sealed record Revision(CatalogueEntry Entry, IReadOnlyList<ManifestFile> Files, long AddedMs)
    {
        public Dictionary<(int Slice, NodeId Node), FetchClaim> Claims { get; } = [];
    }

    public List<Member> Members { get; } = [.. capacities.Select((bytes, number) =>
        new Member(new NodeId(Hash256.Compute(BitConverter.GetBytes(seed * 100 + number)))) { Capacity = bytes })];

    public long StoredBytes => Members.Where(member => member.IsOnline).Sum(member => member.StoredBytes);

    public long DistinctBytes => Members[0].StoredBytes;

    public CatalogueEntry Add(string name, IReadOnlyList<ManifestFile> files)
    {
        var bytes = files.Sum(file => file.Bytes);
        var slices = Enumerable.Range(0, (int)((bytes + sliceBytes - 1) / sliceBytes)).ToList();
        var earlier = _models.Values.Where(model => model.Entry.Model == name).Reverse();
        var entry = SwarmFixture.Model(_models.Count, slices.Count, sliceBytes) with
        {
            Model = name,
            Bytes = bytes,
            SliceLeaves = [.. slices.Select(s => (int)((Math.Min(sliceBytes, bytes - s * sliceBytes) + 16383) >> 14))],
            SharedFiles = SharedFiles.Find(files, earlier.Select(model => (model.Entry, model.Files))),
        };
        _models[entry.ModelId] = new Revision(entry, files, _nowMs);
        foreach (var slice in slices) Store(Members[0], entry.ModelId, slice);
        return entry;
    }

    /// <summary>Runs until every slice has two replicas online, and returns the number of rounds.</summary>
    public int Settle()
    {
        for (var rounds = 0; rounds < 1000; rounds++)
        {
            if (_models.Values.All(model => IsReplicated(model.Entry))) return rounds;
            Run(1);
        }
        throw new TimeoutException($"seed {seed}: some slices never got their second replica");
    }

    public void Run(int rounds)
    {
        for (var round = 0; round < rounds; round++, _nowMs += RoundMs)
        {
            var online = Members.FindAll(member => member.IsOnline);
            foreach (var member in online)
                foreach (var (key, _) in member.Fetching.Where(fetch => fetch.Value <= _nowMs).ToList())
                    Store(member, key.Model, key.Slice);
            var view = BuildView();
            foreach (var member in online.Skip(1)) Plan(member, view with { Self = member.Id });
        }
    }

    private bool IsReplicated(CatalogueEntry model) => Enumerable.Range(0, model.Slices).All(slice =>
        Members.Skip(1).Any(member => member.IsOnline && member.GetHeld(model.ModelId).Contains(slice)));

    private long GetFreeBytes(Member member) =>
        Math.Max(0, member.Capacity - member.StoredBytes - member.Fetching.Count * sliceBytes);

    private void Plan(Member member, SwarmView view)
    {
        if (member.IsReleasedVersion)
            view = view with
            {
                Models = [.. view.Models.Select(m => m with { Entry = m.Entry with { SharedFiles = null } })],
            };
        var own = new LocalPlannerInput
        {
            FreeBytes = GetFreeBytes(member),
            Held = member.Held.ToImmutableSortedDictionary(),
            Fetching = member.Fetching.Keys.GroupBy(key => key.Model, key => key.Slice)
                .ToImmutableSortedDictionary(slices => slices.Key, slices => SliceSet.Create(slices)),
        };
        foreach (var step in member.Planner.Plan(view, own, new Instant(_nowMs, _nowMs)).Steps)
            if (step.Action == ReplicationPlanAction.Take)
            {
                member.Fetching[(step.Model, step.Slice)] = _nowMs + 2 * RoundMs;
                _models[step.Model].Claims[(step.Slice, member.Id)] =
                    new FetchClaim(member.Id, step.Slice, step.Score, 0, _nowMs);
            }
            else if (step.Action == ReplicationPlanAction.Cancel)
            {
                member.Fetching.Remove((step.Model, step.Slice));
                _models[step.Model].Claims.Remove((step.Slice, member.Id));
            }
    }

    private void Store(Member member, Hash256 model, int slice)
    {
        member.Fetching.Remove((model, slice));
        member.Held[model] = member.GetHeld(model).With(slice);
        var start = slice * sliceBytes;
        foreach (var file in _models[model].Files)
        {
            if (start < file.Bytes && start + sliceBytes > 0)
                member.Write(file.PiecesRoot, Math.Max(0, start), Math.Min(file.Bytes, start + sliceBytes));
            start -= file.Bytes;
        }
    }

    private SwarmView BuildView() => new()
    {
        Version = _nowMs,
        Self = default,
        Policy = new ReplicationPolicy(2, TimingProfile.Real, FailureDomainRule.Node, sliceBytes),
        EpochSalt = default,
        Nodes = Members.ToImmutableSortedDictionary(member => member.Id, member => new NodeView
        {
            Id = member.Id,
            DonatedBytes = member.Capacity,
            FreeBytes = AdvertisedDiskSizeRounder.Quantise(GetFreeBytes(member)),
            AbsentSinceMs = member.IsOnline ? null : 0,
            ProbationEndMs = member.IsOnProbation ? long.MaxValue : null,
        }),
        Models = [.. _models.Values.Select(BuildView)],
    };

    private ModelView BuildView(Revision model)
    {
        var holders = Members.OrderBy(member => member.Id)
            .Select(m => new ModelSlicesOnNode(m.Id, m.GetHeld(model.Entry.ModelId), SliceSet.Empty, InPlace: false))
            .Where(holder => !holder.Verified.IsEmpty);
        var claims = model.Claims.Values
            .Where(claim => _nowMs - claim.ProgressAtMs <= TimingProfile.Real.LastCopy.ClaimTtlMs)
            .OrderBy(claim => (claim.Slice, claim.Node));
        return new ModelView(model.Entry, [.. holders], [.. claims]) { AddedMs = model.AddedMs };
    }

    internal sealed class Member(NodeId id)
    {
        // The disjoint byte ranges that are on the disk, by file.
        private readonly Dictionary<Hash256, List<(long Start, long End)>> _files = [];

        public NodeId Id => id;
        public long Capacity { get; set; }
        public bool IsOnline { get; set; } = true;
        public bool IsOnProbation { get; set; }
        public bool IsReleasedVersion { get; set; }
        public long StoredBytes { get; private set; }
        public ReplicationPlanner Planner { get; } = new();
        public Dictionary<Hash256, SliceSet> Held { get; } = [];
        public Dictionary<(Hash256 Model, int Slice), long> Fetching { get; } = [];

        public SliceSet GetHeld(Hash256 model) => Held.GetValueOrDefault(model, SliceSet.Empty);

        public void Write(Hash256 file, long start, long end)
        {
            _files.TryAdd(file, []);
            foreach (var range in _files[file].FindAll(range => range.Start <= end && start <= range.End))
            {
                _files[file].Remove(range);
                StoredBytes -= range.End - range.Start;
                (start, end) = (Math.Min(start, range.Start), Math.Max(end, range.End));
            }
            _files[file].Add((start, end));
            StoredBytes += end - start;
        }
    }
}
