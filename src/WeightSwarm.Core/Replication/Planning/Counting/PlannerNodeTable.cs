using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>How long a node has been away (offline, paused or silent), in ascending order.</summary>
internal enum NodeOnlineStatus : byte
{
    /// <summary>Currently serving.</summary>
    Present,
    /// <summary>Away, but for so short a time that the node still counts as online.</summary>
    Online,
    /// <summary>
    /// Away, but only recently or as usual, so that the node's replicas still count when deciding how urgent a
    /// repair is.
    /// </summary>
    Recent,
    /// <summary>Away, but within the grace period during which the node's replicas still count.</summary>
    Grace,
    /// <summary>Away for longer than the grace period, so the node's replicas no longer count.</summary>
    OverGrace,
    /// <summary>Away for so long that the node's replicas are considered lost.</summary>
    Lost,
}

/// <summary>
/// All known nodes, as parallel arrays ordered by node id, for fast replica counting. Valid for one planner pass. Not
/// thread-safe.
/// </summary>
internal sealed class PlannerNodeTable
{
    private readonly List<string> _domainNames;
    private readonly SliceMarks.Storage _marks;
    private bool? _isNewcomer;

    public PlannerNodeTable(SwarmView view, Instant now)
    {
        View = view;
        Now = now;
        var numbered = NumberedNodes.FromView(view);
        (Ids, Nodes, Domains, _domainNames) = (numbered.Ids, numbered.Nodes, numbered.Domains, numbered.DomainNames);
        (Digests, Weights) = (numbered.Digests, numbered.Weights);
        var count = Ids.Length;
        AwayMs = new long[count];
        Presences = new NodeOnlineStatus[count];
        FreeBytes = new long[count];
        Young = new bool[count];
        OnProbation = new bool[count];
        InCorrelatedFailure = new bool[count];
        Fill(view, now);
        MarkCorrelatedFailures();
        Self = Find(view.Self);
        Declines = new DeclinedModelIndex(Nodes);
        var locations = view.Policy.Domains == FailureDomainRule.Subnet ? LocationReplicaCounts.FromNodes(Nodes) : null;
        _marks = new SliceMarks.Storage(this, _domainNames.Count, locations);
    }

    public SwarmView View { get; }
    public Instant Now { get; }
    public TimingProfile Timings => View.Policy.Timings;
    public int Count => Ids.Length;
    /// <summary>This node's index, or -1 if it has no record yet.</summary>
    public int Self { get; }
    public NodeId[] Ids { get; }
    public NodeView[] Nodes { get; }
    /// <summary>For each node, how long it has been offline, paused or silent; 0 if it serves.</summary>
    public long[] AwayMs { get; }
    public NodeOnlineStatus[] Presences { get; }
    /// <summary>The ids of each node's failure domains; empty if every node is its own failure domain.</summary>
    public int[][] Domains { get; }
    public ulong[] Digests { get; }
    public ulong[] Weights { get; }
    /// <summary>Each node's free bytes for new replicas; -1 if it is away, draining or accepts none.</summary>
    public long[] FreeBytes { get; }

    public DeclinedModelIndex Declines { get; }

    public HolderConditions Conditions => field ??= new HolderConditions(View, Now);

    public SharedFileIndex SharedFiles => field ??= new SharedFileIndex(View);

    /// <summary>For each node, whether it was first seen only recently.</summary>
    public bool[] Young { get; }

    /// <summary>
    /// For each node, whether it is new or has failed audits. Only a limited number of replicas on such nodes count
    /// towards a slice's replica target.
    /// </summary>
    public bool[] OnProbation { get; }

    /// <summary>
    /// For each node, whether it is offline (<see cref="NodeOnlineStatus.Recent"/>) in a correlated failure.
    /// </summary>
    public bool[] InCorrelatedFailure { get; }

    /// <summary>
    /// Whether unlocated nodes take replicas as if they were in separate places, which friends on a VPN are. Their own
    /// planners assume that. It never changes which replicas count.
    /// </summary>
    public bool PlacesOnUnlocated { get; init; }

    /// <summary>
    /// Whether older members probably have this node on probation. They do not say so, but the catalogue shows that the
    /// network was there before.
    /// </summary>
    public bool IsNewcomer => _isNewcomer ??= Now.MonotonicMs - View.JoinedMs is { } memberMs
        && memberMs < Timings.ProbationMs
        && View.Models.Any(model => Now.UnixMs - model.AddedMs > memberMs + Timings.SettleMs);

    /// <summary>Whether a model was catalogued recently. It then follows older ones with as many replicas.</summary>
    public bool IsAddition(ModelView model) => Now.UnixMs - model.AddedMs < Timings.CuratorSettleMs;

    /// <summary>Whether a node has a place in line to fetch slices: it is online, trusted and accepts them.</summary>
    public bool IsInLine(int node) => FreeBytes[node] >= 0 && !OnProbation[node] && !Nodes[node].BreaksClaims;

    /// <summary>Returns a node's index, or -1.</summary>
    public int Find(NodeId id) => Math.Max(-1, Array.BinarySearch(Ids, id));

    /// <summary>Returns a label such as "subnet 203.0.113.0/24", "operator acme" or "site attic".</summary>
    public string GetDomainName(int domain) => _domainNames[domain];

    /// <summary>Whether replicas are also spread over autonomous systems and countries.</summary>
    public bool HasLocations => _marks.Locations is not null;

    /// <summary>Returns empty marks for a slice with the given replica target. All earlier ones become stale.</summary>
    public SliceMarks StartSlice(int target) => new(_marks, target);

    private void Fill(SwarmView view, Instant now)
    {
        var discredited = RepeatedAuditFailureFinder.Find(view.FailedAudits);
        for (var at = 0; at < Count; at++)
        {
            var (id, node) = (Ids[at], Nodes[at]);
            AwayMs[at] = id == view.Self ? node.GetPausedMs(now) : node.GetAwayMs(now);
            Presences[at] = GetPresence(AwayMs[at], view.Policy.Timings);
            if (Presences[at] == NodeOnlineStatus.Grace && node.IsAwayAsUsual(now))
                Presences[at] = NodeOnlineStatus.Recent;
            var takes = AwayMs[at] == 0 && !node.Draining && !node.AcceptsNothingNew;
            FreeBytes[at] = takes ? node.FreeBytes : -1;
            Young[at] = node.IsOnProbation(now);
            OnProbation[at] = Young[at] || discredited.Contains(id);
        }
    }

    private void MarkCorrelatedFailures()
    {
        var recent = new List<(long SinceMs, int Node)>();
        var present = 0;
        for (var node = 0; node < Count; node++)
            if (Presences[node] == NodeOnlineStatus.Present) present++;
            else if (Presences[node] <= NodeOnlineStatus.Recent) recent.Add((Now.MonotonicMs - AwayMs[node], node));
        if (recent.Count < CorrelatedFailureDetector.MinNodes) return;
        recent.Sort();
        var correlated = new bool[recent.Count];
        CorrelatedFailureDetector.Mark([.. recent.Select(a => a.SinceMs)], present, Timings.OnlineMs, correlated);
        for (var i = 0; i < correlated.Length; i++)
            InCorrelatedFailure[recent[i].Node] = correlated[i] && Presences[recent[i].Node] == NodeOnlineStatus.Recent;
    }

    /// <summary>Classifies a node by how long it has been away; 0 ms means that it serves.</summary>
    public static NodeOnlineStatus GetPresence(long absentMs, TimingProfile timings) =>
        absentMs == 0 ? NodeOnlineStatus.Present
        : absentMs > timings.LostMs ? NodeOnlineStatus.Lost
        : absentMs > timings.GraceMs ? NodeOnlineStatus.OverGrace
        : absentMs <= timings.OnlineMs ? NodeOnlineStatus.Online
        : absentMs <= timings.RecentMs ? NodeOnlineStatus.Recent
        : NodeOnlineStatus.Grace;
}
