using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Cluster.Views;

/// <summary>The gossiped records from which one <see cref="ModelView"/> is built.</summary>
internal sealed class GossipedModelRecords
{
    public SortedDictionary<NodeId, AuthoredCatalogueEntry> Entries { get; } = [];
    /// <summary>The statements of the model's commit records.</summary>
    public ImmutableSortedDictionary<RecordKey, SignedCommit> Commits { get; set; } =
        ImmutableSortedDictionary<RecordKey, SignedCommit>.Empty;
    /// <summary>The cached result of the entries and commits; null if it is stale or the model is not listed.</summary>
    public EffectiveCatalogueEntry? Listing { get; set; }
    public SortedDictionary<NodeId, V1.Holding> Holdings { get; } = [];

    /// <summary>When each of the <see cref="Holdings"/> began to list slices, on the local monotonic clock.</summary>
    public SortedDictionary<NodeId, long> HeldSinceMs { get; } = [];

    /// <summary>The nodes that have passed an audit of the model.</summary>
    public SortedSet<NodeId> Proved { get; } = [];
    /// <summary>The downloads of the model's slices that nodes have announced and not yet ended.</summary>
    public SortedDictionary<(int Slice, NodeId Node), FetchClaim> Claims { get; } = [];
    /// <summary>The observed progress of each fetch claim, including cancelled ones.</summary>
    public SortedDictionary<(int Slice, NodeId Node), FetchClaimProgress> Attempts { get; } = [];
    /// <inheritdoc cref="ModelView.FetchRates"/>
    public ImmutableSortedDictionary<NodeId, ProgressRate> FetchRates { get; set; } =
        ImmutableSortedDictionary<NodeId, ProgressRate>.Empty;
    public SortedDictionary<(int Slice, NodeId Node), AnnouncedRelease> Intents { get; } = [];
    /// <summary>Each node's report on whether the model is still at its download origin.</summary>
    public SortedDictionary<NodeId, OriginCheckResult> OriginReports { get; } = [];
    /// <summary>The cached snapshot of the model's replication state; null if a change has made it stale.</summary>
    public ModelView? View { get; set; }
}
