using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Tests.Core.Replication.Planning;

/// <summary>Options for a <see cref="ClosedLoop"/>.</summary>
internal sealed record LoopOptions
{
    public required ulong Seed { get; init; }
    public required int Nodes { get; init; }
    public int Slices { get; init; } = 1;
    public long SliceBytes { get; init; } = 64 << 20;
    public int Copies { get; init; } = 3;
    public TimingProfile Timings { get; init; } = TimingProfile.Drill;
    public long CapacityBytes { get; init; } = 10_000_000_000;
    /// <summary>Free space of the nodes that hold everything at the start.</summary>
    public long InitialHolderCapacityBytes { get; init; } = 10_000_000_000;
    public int InitialHolders { get; init; } = 1;
    public long MaxDelayMs { get; init; } = 600;
    public long TransferMs { get; init; } = 2_000;
    public long PlanMs { get; init; } = 200;
    public long SkewMs { get; init; }
    /// <summary>Percentage of other nodes that each node wrongly believes to be full.</summary>
    public int MissingPercent { get; init; }
    /// <summary>Percentage of nodes that are dead but still believed to be online.</summary>
    public int DeadPercent { get; init; }
    /// <summary>
    /// Number of network partitions. Nodes in different partitions exchange no messages, but believe each other to be
    /// online.
    /// </summary>
    public int Partitions { get; init; } = 1;
    /// <summary>The autonomous system and country that each node declares, or empty if none does.</summary>
    public ImmutableArray<(uint Asn, string Country)> Locations { get; init; } = [];
}

/// <summary>
/// Runs several planners in a closed loop in virtual time. Each sees the others' claims and holdings after a random
/// delay, plans, claims, fetches for a fixed time and cancels as planned. Counts claims and completions.
/// </summary>
internal sealed class ClosedLoop
{
    private readonly LoopOptions _options;
    private readonly SplitMix64 _random;
    private readonly Member[] _members;
    private readonly CatalogueEntry _entry;
    private readonly PriorityQueue<Action, (long, long)> _messages = new();
    private long _now = 1_000_000, _messageCount;

    public ClosedLoop(LoopOptions options)
    {
        _options = options;
        _random = new SplitMix64(options.Seed);
        _entry = SwarmFixture.Model((int)options.Seed, options.Slices, options.SliceBytes);
        _members = [.. Enumerable.Range(0, options.Nodes).Select(n => new Member(n, options, _random))];
        foreach (var holder in _members.Take(options.InitialHolders)) HoldEverything(holder);
        StartMs = _now;
    }

    public long StartMs { get; }
    public int ClaimsMade { get; private set; }
    public int Cancelled { get; private set; }
    public int Completed { get; private set; }
    /// <summary>Time of each claim, relative to the start.</summary>
    public List<long> ClaimTimes { get; } = [];

    /// <summary>Actual number of copies of each slice.</summary>
    public IReadOnlyList<int> CopiesBySlice =>
        [.. Enumerable.Range(0, _options.Slices).Select(s => _members.Count(m => m.Held.Contains(s)))];

    /// <summary>Returns the maximum number of copies of any slice in the matching locations.</summary>
    public int GetMaxCopiesIn(Func<(uint Asn, string Country), bool> location) => Enumerable.Range(0, _options.Slices)
        .Max(s => _members.Count(m => location(_options.Locations[m.Number]) && m.Held.Contains(s)));

    public int CountHeldBy(int node) => _members[node].Held.Count;

    public int OpenClaims => _members.Sum(m => m.Fetching.Count);

    public long ElapsedMs => _now - StartMs;

    public SwarmView GetFirstNodeView() => BuildView(_members[0]);

    public void Run(long ms)
    {
        for (var end = _now + ms; _now < end; _now += 50)
        {
            while (_messages.TryPeek(out _, out var due) && due.Item1 <= _now) _messages.Dequeue()();
            foreach (var member in _members.Where(m => !m.Dead)) CompleteFetches(member);
            foreach (var member in _members.Where(m => !m.Dead && m.NextPlanMs <= _now)) RunPlanner(member);
        }
    }

    private void HoldEverything(Member holder)
    {
        holder.Dead = false;
        for (var slice = 0; slice < _options.Slices; slice++)
        {
            holder.Held.Add(slice);
            foreach (var member in _members) member.KnownHeld.Add((holder.Number, slice));
        }
    }

    private void RunPlanner(Member member)
    {
        member.NextPlanMs += _options.PlanMs;
        var own = new LocalPlannerInput
        {
            FreeBytes = member.FreeBytes,
            Fetching = ToModelMap(SliceSet.Create(member.Fetching.Keys)),
            Held = ToModelMap(SliceSet.Create(member.Held)),
        };
        foreach (var step in member.Planner.Plan(BuildView(member), own, new Instant(_now, _now)).Steps)
        {
            if (step.Action == ReplicationPlanAction.Take) StartFetch(member, step);
            if (step.Action == ReplicationPlanAction.Cancel) Cancel(member, step.Slice);
        }
    }

    private ImmutableSortedDictionary<Hash256, SliceSet> ToModelMap(SliceSet slices) =>
        ImmutableSortedDictionary<Hash256, SliceSet>.Empty.Add(_entry.ModelId, slices);

    private void StartFetch(Member member, ReplicationPlanStep step)
    {
        ClaimsMade++;
        ClaimTimes.Add(ElapsedMs);
        member.Fetching.Add(step.Slice, _now + _options.TransferMs);
        member.FreeBytes -= step.Bytes;
        var claim = new FetchClaim(SwarmFixture.Id(member.Number), step.Slice, step.Score, 0, _now);
        Broadcast(member, m => m.KnownClaims[(step.Slice, member.Number)] = claim with { ProgressAtMs = _now });
        BroadcastFreeBytes(member);
    }

    private void Cancel(Member member, int slice)
    {
        Cancelled++;
        member.Fetching.Remove(slice);
        member.FreeBytes += _options.SliceBytes;
        Broadcast(member, m => m.KnownClaims.Remove((slice, member.Number)));
        BroadcastFreeBytes(member);
    }

    private void CompleteFetches(Member member)
    {
        foreach (var slice in member.Fetching.Where(f => f.Value <= _now).Select(f => f.Key).ToList())
        {
            Completed++;
            member.Fetching.Remove(slice);
            member.Held.Add(slice);
            Broadcast(member, m =>
            {
                m.KnownHeld.Add((member.Number, slice));
                m.KnownClaims.Remove((slice, member.Number));
            });
        }
    }

    /// <summary>
    /// Applies an update at its author immediately, and at the other nodes of its partition in order, after a random
    /// delay.
    /// </summary>
    private void Broadcast(Member author, Action<Member> update)
    {
        update(author);
        foreach (var reader in _members)
        {
            if (reader == author || reader.Number % _options.Partitions != author.Number % _options.Partitions)
                continue;
            var due = Math.Max(_now + _random.NextBelow(_options.MaxDelayMs + 1), author.LastDeliveryMs[reader.Number]);
            author.LastDeliveryMs[reader.Number] = due;
            _messages.Enqueue(() => update(reader), (due, _messageCount++));
        }
    }

    private FailureDomainRule Domains => _options.Locations.IsEmpty ? FailureDomainRule.Node : FailureDomainRule.Subnet;

    private SwarmView BuildView(Member member) => new()
    {
        Version = _now,
        Self = SwarmFixture.Id(member.Number),
        Policy = new ReplicationPolicy(_options.Copies, _options.Timings, Domains, _options.SliceBytes),
        EpochSalt = Hash256.Compute(BitConverter.GetBytes(_options.Seed)),
        Nodes = member.Nodes ??= BuildNodes(member),
        Models =
        [
            new ModelView(
                _entry,
                [.. member.KnownHeld.GroupBy(h => h.Node).Select(g => new ModelSlicesOnNode(
                    SwarmFixture.Id(g.Key), SliceSet.Create(g.Select(h => h.Slice)), SliceSet.Empty, false))],
                [.. member.KnownClaims.Values]),
        ],
    };

    private ImmutableSortedDictionary<NodeId, NodeView> BuildNodes(Member member) =>
        _members.ToImmutableSortedDictionary(m => SwarmFixture.Id(m.Number), m => new NodeView
        {
            Id = SwarmFixture.Id(m.Number),
            DonatedBytes = _options.CapacityBytes,
            FreeBytes = m != member && member.BelievedFull.Contains(m.Number) ? 0 : member.KnownFreeBytes[m.Number],
            Asn = _options.Locations.IsEmpty ? 0 : _options.Locations[m.Number].Asn,
            Country = _options.Locations.IsEmpty ? "" : _options.Locations[m.Number].Country,
        });

    private void BroadcastFreeBytes(Member member)
    {
        var freeBytes = AdvertisedDiskSizeRounder.Quantise(member.FreeBytes);
        Broadcast(member, m =>
        {
            m.KnownFreeBytes[member.Number] = freeBytes;
            m.Nodes = null;
        });
    }

    private sealed class Member
    {
        public Member(int number, LoopOptions options, SplitMix64 random)
        {
            Number = number;
            FreeBytes = number < options.InitialHolders ? options.InitialHolderCapacityBytes : options.CapacityBytes;
            KnownFreeBytes = [.. Enumerable.Range(0, options.Nodes).Select(n =>
                AdvertisedDiskSizeRounder.Quantise(
                    n < options.InitialHolders ? options.InitialHolderCapacityBytes : options.CapacityBytes))];
            LastDeliveryMs = new long[options.Nodes];
            Dead = random.NextBelow(100) < options.DeadPercent;
            NextPlanMs = 1_000_000 + random.NextBelow(options.PlanMs) + random.NextBelow(options.SkewMs + 1);
            BelievedFull = [.. Enumerable.Range(options.InitialHolders, options.Nodes - options.InitialHolders)
                .Where(_ => random.NextBelow(100) < options.MissingPercent)];
        }

        public int Number { get; }
        public ReplicationPlanner Planner { get; } = new();
        public bool Dead { get; set; }
        public long FreeBytes { get; set; }
        public long NextPlanMs { get; set; }
        public SortedSet<int> BelievedFull { get; }
        public SortedSet<int> Held { get; } = [];
        public SortedDictionary<int, long> Fetching { get; } = [];
        public SortedSet<(int Node, int Slice)> KnownHeld { get; } = [];
        public SortedDictionary<(int Slice, int Node), FetchClaim> KnownClaims { get; } = [];
        public long[] KnownFreeBytes { get; }
        public ImmutableSortedDictionary<NodeId, NodeView>? Nodes { get; set; }
        public long[] LastDeliveryMs { get; }
    }
}
