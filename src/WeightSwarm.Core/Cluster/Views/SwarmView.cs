using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Cluster.Views;

/// <summary>
/// An immutable snapshot of what one node knows about the network: the models, who stores them and who is fetching
/// them.
/// </summary>
public sealed record SwarmView
{
    private ModelLabels? _labels;

    /// <summary>Increases with every change to the view, except a node going offline or coming back.</summary>
    public required long Version { get; init; }
    /// <summary>The node that this view belongs to.</summary>
    public required NodeId Self { get; init; }
    /// <summary>The monotonic time at which this node joined; null if probation does not apply to it.</summary>
    internal long? JoinedMs { get; init; }
    /// <summary>The network-wide settings from the signed network rules.</summary>
    public required ReplicationPolicy Policy { get; init; }
    /// <summary>The salt for the rendezvous hash that assigns model slices to nodes; the same on all nodes.</summary>
    public required Hash256 EpochSalt { get; init; }
    /// <summary>Every admitted member whose node record has not expired, including this node.</summary>
    public required ImmutableSortedDictionary<NodeId, NodeView> Nodes { get; init; }
    /// <summary>
    /// The members that are left out of <see cref="Nodes"/> because their address range has too many. Only for reports.
    /// </summary>
    public ImmutableSortedDictionary<NodeId, NodeView> OverLimit { get; init; } =
        ImmutableSortedDictionary<NodeId, NodeView>.Empty;
    /// <summary>The standing that the other members probably give this node. Only for reports.</summary>
    public MemberStanding StandingElsewhere { get; init; }
    /// <summary>
    /// Whether the network has at most 16 members. No repair is then put off for hours to save traffic, because a
    /// holder and a node with space may not be online together again for days.
    /// </summary>
    internal bool IsSmall => Nodes.Count <= 16;

    /// <summary>The time within which every node has had its turn to audit a new holding, in milliseconds.</summary>
    internal long AuditTurnsMs => IsSmall ? 0 : Nodes.Count * Policy.Timings.AuditTurnMs;

    /// <summary>The models currently in the catalogue, ordered by model id.</summary>
    public required ImmutableArray<ModelView> Models
    {
        get;
        init => (field, _labels) = (value, null);
    }
    /// <summary>The labels of <see cref="Models"/>. Only for reports.</summary>
    public ModelLabels Labels => _labels ??= new(Models.Select(model => model.Entry));
    /// <summary>
    /// Replicas that do not count because they failed this node's audits. Each value is the time of the failure, in
    /// Unix milliseconds.
    /// </summary>
    public ImmutableSortedDictionary<ReplicaKey, long> FailedAudits { get; init; } =
        ImmutableSortedDictionary<ReplicaKey, long>.Empty;

    /// <summary>
    /// The slices that this node's disks may have, but that it has yet to verify; null stands for all of a model's.
    /// They are not replicas.
    /// </summary>
    public ImmutableSortedDictionary<Hash256, SliceSet?> Unchecked { get; init; } =
        ImmutableSortedDictionary<Hash256, SliceSet?>.Empty;

    /// <summary>Whether all of a run of slices are <see cref="Unchecked"/>.</summary>
    public bool IsUnchecked(Hash256 model, int first, int count = 1) => Unchecked.TryGetValue(model, out var slices)
        && (slices is null || Enumerable.Range(first, count).All(slices.Contains));

    /// <summary>The models that other nodes claim to be verifying on their disks. They are not replicas.</summary>
    public ImmutableArray<DiskCheckPage> DiskChecks { get; init; } = [];

    /// <summary>Finds another node that is verifying a model, and whose copy would count; null if none is.</summary>
    public NodeId? FindChecker(Hash256 model) => DiskChecks.FirstOrDefault(
        page => page.Models.BinarySearch(DiskCheckCodec.Shorten(model)) >= 0
            && Nodes.GetValueOrDefault(page.Node) is { IsCounted: true })?.Node;

    /// <summary>The catalogued model with this id, or null. Takes logarithmic time.</summary>
    public ModelView? Find(Hash256 model) =>
        Models.AsSpan().BinarySearch(new ModelIdSearchKey(model)) is >= 0 and var index ? Models[index] : null;

    /// <summary>Returns a member, even one that is <see cref="OverLimit"/>; null if it is unknown.</summary>
    public NodeView? FindMember(NodeId node) => Nodes.GetValueOrDefault(node) ?? OverLimit.GetValueOrDefault(node);

    /// <summary>Returns a member's display name; empty if it has none or is unknown.</summary>
    public string GetName(NodeId node) => FindMember(node)?.Name ?? "";

    private readonly struct ModelIdSearchKey(Hash256 model) : IComparable<ModelView>
    {
        public int CompareTo(ModelView? other) => model.CompareTo(other!.Entry.ModelId);
    }
}

/// <summary>Models that a node has yet to verify, as the first four bytes of their ids, ascending.</summary>
public sealed record DiskCheckPage(NodeId Node, ImmutableArray<uint> Models);

/// <summary>One network member, as the local node sees it.</summary>
public sealed record NodeView
{
    /// <summary>The node's id.</summary>
    public required NodeId Id { get; init; }

    /// <summary>The node's display name; empty for none.</summary>
    public string Name { get; init; } = "";
    /// <summary>Total disk space that the node donates to the network, in bytes.</summary>
    public required long DonatedBytes { get; init; }
    /// <summary>Space available for more model slices, in bytes.</summary>
    public required long FreeBytes { get; init; }
    /// <summary>
    /// When the node published <see cref="FreeBytes"/>, in Unix milliseconds by its own clock. Its claims from then on
    /// are not deducted yet.
    /// </summary>
    public long DescribedMs { get; init; } = long.MaxValue;
    /// <summary>Donated space that withdrawn models use, in bytes; at most what is donated. Only for reports.</summary>
    public long WithdrawnBytes { get; init; }
    /// <summary>Whether one of the node's donated folders is unavailable or was deleted. Only for reports.</summary>
    public bool IsDiskMissing { get; init; }
    /// <summary>The label that says who operates the node, as the node declares it; empty for none.</summary>
    public string Operator { get; init; } = "";
    /// <summary>The label of the node's physical site; empty for none.</summary>
    public string Site { get; init; } = "";
    /// <summary>The node's self-declared autonomous system number; 0 if unspecified.</summary>
    public uint Asn { get; init; }
    /// <summary>The node's self-declared country (ISO 3166-1 alpha-2); empty if unspecified.</summary>
    public string Country { get; init; } = "";
    /// <summary>Whether the node publishes a gossip address that any other node can dial.</summary>
    public bool IsDialable { get; init; } = true;
    /// <summary>Whether the node can connect, and be connected to, through a relay.</summary>
    public bool UsesRelays { get; init; }

    /// <summary>Whether the node is dialable and currently relays for members that cannot reach each other.</summary>
    public bool IsRelay { get; init; }
    /// <summary>The subnets in which it is ("v4:203.0.113.0/24", "v6:2001:db8:1::/48"); may be empty.</summary>
    public ImmutableArray<string> Subnets { get; init; } = [];
    /// <summary>
    /// Whether no public address shows where the node is. It may then be in the same place as any other member.
    /// </summary>
    public bool IsUnlocated { get; init; }
    /// <summary>The members that share a home with this one, although no subnet or label shows that now.</summary>
    public ImmutableArray<NodeId> Housemates { get; init; } = [];
    /// <summary>
    /// Whether the node is tied to several locations, or to one only by its own word. Its replicas must not keep those
    /// of the nodes there from being made or counted.
    /// </summary>
    public bool CountsLast { get; init; }
    /// <summary>Whether the node is handing its replicas over in order to leave.</summary>
    public bool Draining { get; init; }
    /// <summary>Whether the member's replicas count, and if not, why.</summary>
    public MemberStanding Standing { get; init; }

    /// <summary>Whether the member's replicas and claims count.</summary>
    public bool IsCounted => Standing == MemberStanding.Counted;

    /// <summary>Whether the node has stopped accepting new model slices, or they would not count.</summary>
    public bool AcceptsNothingNew { get; init; }
    /// <summary>The rules that select the models which the node declines to store.</summary>
    public ModelDeclineRuleSet Declines { get; init; } = ModelDeclineRuleSet.None;
    /// <summary>The daemon's start time in Unix milliseconds, by its own clock; 0 if unknown.</summary>
    public long StartedMs { get; init; }
    /// <summary>When the member went offline, on the local monotonic clock; null while it is online.</summary>
    public long? AbsentSinceMs { get; init; }

    /// <summary>
    /// When a paused member last served, in Unix milliseconds by its own clock; 0 if it is not paused.
    /// </summary>
    public long PausedSinceMs { get; init; }

    /// <summary>Whether the member says that it serves nothing: it is paused, or at its monthly cap.</summary>
    public bool IsPaused => PausedSinceMs > 0;

    /// <summary>The period in which the member has left this node's audits unanswered; null if it answers.</summary>
    public AuditSilence? Silence { get; init; }

    /// <summary>Whether the member cannot serve its copies, because it is offline, paused or silent.</summary>
    public bool IsAway => AbsentSinceMs is not null || IsPaused || Silence is not null;

    /// <summary>
    /// How long the member is regularly off, asleep or paused, by its own account (<see cref="AbsenceHistory"/>).
    /// It is 0 for a machine that is always on and for a new member.
    /// </summary>
    public long UsualAbsenceMs { get; init; }

    /// <summary>When this new member becomes trusted, on the local monotonic clock; null if it need not wait.</summary>
    public long? ProbationEndMs { get; init; }

    /// <summary>Whether the member's announced fetches are ignored, because it has abandoned too many.</summary>
    public bool BreaksClaims { get; init; }

    /// <summary>Whether the member is still too new to be trusted.</summary>
    public bool IsOnProbation(Instant now) => ProbationEndMs > now.MonotonicMs;

    /// <summary>Whether the member is offline, but for no longer than it regularly is.</summary>
    public bool IsOfflineAsUsual(Instant now) => AbsentSinceMs is not null && GetAbsentMs(now) <= UsualAbsenceMs;

    /// <summary>Whether the member is away, but for no longer than it regularly is.</summary>
    public bool IsAwayAsUsual(Instant now) => IsAway && GetAwayMs(now) <= UsualAbsenceMs;

    /// <summary>Returns how long the member has been <see cref="IsAway"/>; 0 while it serves.</summary>
    public long GetAwayMs(Instant now) =>
        Math.Max(GetAbsentMs(now), Math.Max(GetPausedMs(now), Silence?.GetAwayMs(now) ?? 0));

    /// <summary>
    /// Returns how long the member has been paused; 0 if it is not. A date from a clock that was ahead must not keep
    /// its copies counted until that date.
    /// </summary>
    public long GetPausedMs(Instant now) => IsPaused ? Math.Max(1, Math.Abs(now.UnixMs - PausedSinceMs)) : 0;

    /// <summary>Returns the member as it would be if it were no longer away.</summary>
    public NodeView AsReturned() => this with { AbsentSinceMs = null, PausedSinceMs = 0, Silence = null };

    /// <summary>Returns how long the node has been offline; 0 while it is online.</summary>
    public long GetAbsentMs(Instant now) =>
        AbsentSinceMs is { } since ? Math.Max(1, now.MonotonicMs - since) : 0;
}

/// <summary>
/// A catalogued model, the live nodes that store it (ordered by node id) and the announced fetches of its slices
/// (ordered by slice, then node id). Both lists include this node.
/// </summary>
public sealed record ModelView(
    CatalogueEntry Entry, ImmutableArray<ModelSlicesOnNode> Holders, ImmutableArray<FetchClaim> Claims)
{
    /// <summary>Announced deletions of model slices, including this node's, ordered by slice, then node id.</summary>
    public ImmutableArray<AnnouncedRelease> Intents { get; init; } = [];
    /// <summary>Which nodes have the attached commits. The planner ignores them: they never move weights.</summary>
    public CommitHoldings Commits { get; init; } = CommitHoldings.None;

    /// <summary>How fast nodes are copying the model. Read it with <see cref="FetchRateMeter"/>.</summary>
    internal ImmutableSortedDictionary<NodeId, ProgressRate> FetchRates { get; init; } =
        ImmutableSortedDictionary<NodeId, ProgressRate>.Empty;
    /// <summary>When the model's catalogue entry was last changed, in Unix milliseconds; 0 if unknown.</summary>
    public long ChangedMs { get; init; }
    /// <summary>When the model was first catalogued, in Unix milliseconds; 0 means long ago.</summary>
    public long AddedMs { get; init; }
    /// <summary>Whether the founder, rather than a curator, signed the model's catalogue entry.</summary>
    public bool IsFounderEntry { get; init; } = true;
    /// <summary>The key that signed the entry. A curator's key is its node's id, but the founder's is not.</summary>
    public NodeId Author { get; init; }
    /// <summary>Whether the model is still at its download origin, according to the nodes that store it.</summary>
    public OriginAvailabilityVerdict Origin { get; init; } = OriginAvailabilityVerdict.Unwatched;

    /// <summary>Returns the replica target per model slice: the catalogue entry's, or the network default.</summary>
    public int GetCataloguedTarget(ReplicationPolicy policy) => Entry.Copies > 0 ? Entry.Copies : policy.Copies;

    /// <summary>
    /// Returns the replica target per slice. If the model has changed or vanished at its download origin, a third is
    /// added, rounded up. At most two replicas are added, because older daemons keep the normal target: they would
    /// delete any further replicas as surplus, and other nodes would keep refetching them.
    /// </summary>
    public int GetTarget(ReplicationPolicy policy)
    {
        var catalogued = GetCataloguedTarget(policy);
        return Origin.HasChanged ? catalogued + Math.Min(2, (catalogued + 2) / 3) : catalogued;
    }

    /// <summary>
    /// Returns the sort key by which slices get scarce space, lowest first. The fewest replicas win, except that a
    /// vanished model precedes all others that have <see cref="ReplicationPolicy.RebalanceFloor"/> replicas.
    /// </summary>
    public (int Level, int Copies) GetSpacePriority(int copies, ReplicationPolicy policy) =>
        (Origin.HasVanished ? Math.Min(copies, policy.RebalanceFloor - 1) : copies, copies);
}

/// <summary>The slices of a model that one node reports storing.</summary>
/// <param name="Node">The holder.</param>
/// <param name="Verified">Slices whose pieces the holder has all verified.</param>
/// <param name="Releasing">Slices whose space the holder's user is reclaiming. They count as replicas until others have
/// replaced them.</param>
/// <param name="InPlace">Whether the slices are the user's own files rather than in a donated folder.</param>
public sealed record ModelSlicesOnNode(NodeId Node, SliceSet Verified, SliceSet Releasing, bool InPlace)
{
    /// <summary>Whether the owner has pinned the model, so that the node gives none of it up to make room.</summary>
    public bool IsPinned { get; init; }
    /// <summary>Whether the node says it keeps its <see cref="Releasing"/> slices until others have them.</summary>
    public bool Waits { get; init; }
    /// <summary>Whether slices may be deleted without a replacement. Versions before 0.8 never rule that out.</summary>
    public bool MayHaveDeadline => !Releasing.IsEmpty && !Waits;
    /// <summary>
    /// When this holding was first seen, on the local monotonic clock, if it still needs its first audit; otherwise
    /// null. This node's own holdings and those of approved members need none.
    /// </summary>
    public long? UncheckedSinceMs { get; init; }

    /// <summary>Whether the holding is worth only a fetch claim, because it has yet to pass an audit.</summary>
    public bool IsUnchecked => UncheckedSinceMs is not null;

    /// <summary>Model slices in the node's trash. They do not count as replicas, but can still be fetched.</summary>
    public SliceSet Trash { get; init; } = SliceSet.Empty;
    /// <summary>Verified model slices on an unavailable volume. Each counts like an offline node's replica.</summary>
    public SliceSet Unavailable { get; init; } = SliceSet.Empty;
    /// <summary>When the storing node's volume became unavailable, in Unix ms by its clock; 0 if available.</summary>
    public long UnavailableSinceMs { get; init; }
}

/// <summary>A fetch claim: a node's announcement that it is downloading a slice.</summary>
/// <param name="Node">The fetching node.</param>
/// <param name="Slice">The slice number.</param>
/// <param name="Score">The node's weighted rendezvous score for the slice; smaller is better.</param>
/// <param name="ProgressPercent">The reported progress, 0 to 100.</param>
/// <param name="ProgressAtMs">When the fetch last made progress (proven progress if <see cref="IsSuspect"/>), or else
/// when it was first seen, on the local monotonic clock.</param>
public sealed record FetchClaim(NodeId Node, int Slice, ulong Score, int ProgressPercent, long ProgressAtMs)
{
    /// <summary>When this fetch attempt was first seen, on the local monotonic clock.</summary>
    public long StartedMs { get; init; } = ProgressAtMs;

    /// <summary>When the fetch started, in Unix milliseconds by the fetching node's clock; 0 if unknown.</summary>
    public long ClaimedMs { get; init; }

    /// <summary>Whether the fetching node must back its reported progress with Merkle proofs, or time out.</summary>
    public bool IsSuspect { get; init; }

    /// <summary>Whether the fetching node failed to prove the progress that it reported.</summary>
    public bool IsDisproved { get; init; }

    /// <summary>
    /// Whether this node, rather than the other, should fetch the slice that both announced. The lowest
    /// (<see cref="Score"/>, <see cref="Node"/>) wins, so there are no ties and all nodes agree.
    /// </summary>
    public bool IsBetterThan(FetchClaim other) => (Score, Node).CompareTo((other.Score, other.Node)) < 0;
}
