using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip;
using WeightSwarm.Core.Gossip.Buckets;
using WeightSwarm.Core.Gossip.Publishing;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Holdings;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// Manages this node's subscriptions to buckets. In a large network (see
/// <see cref="BucketRules"/>), a node subscribes only to one assigned bucket, to those of the models that it
/// stores or wants, and to those that have too few subscribers.
/// </summary>
internal sealed class BucketSubscriptionManager(
    LocalBucketSubscriptions subscriptions, GossipRecordSet records, SwarmViewBuilder views,
    SwarmViewUpdater updater, GossipCoordinator gossip, ReplicationState replication, NodeRecordPublisher node,
    LocalNodeHealthMonitor health, SwarmViewProvider view)
{
    private ImmutableSortedSet<Hash256> _wanted = [];
    private IReadOnlyList<int> _underserved = [];
    private long _underservedCheckedMs;

    /// <summary>Monotonic time at which to review the subscriptions; <see cref="long.MaxValue"/> for never.</summary>
    public long NextDueMs { get; private set; } = long.MaxValue;

    /// <summary>The buckets that this node subscribes to, ascending, or null for all.</summary>
    public IReadOnlyCollection<int>? Own => subscriptions.IsSharded ? [.. subscriptions.Own] : null;

    private TimingProfile Timings => records.Timings;

    public int GetBucket(Hash256 model) => CatalogueBucket.Compute(model, subscriptions.Rules.Bits);

    /// <summary>Sets the models that the user has asked for, whose replicas this node must locate.</summary>
    public void SetWantedModels(ImmutableSortedSet<Hash256> models) => _wanted = models;

    /// <summary>
    /// Reviews the subscriptions on the next tick if an input may change the stored or wanted models.
    /// </summary>
    public void OnInput(CoreInput input, Instant now)
    {
        if (subscriptions.IsSharded
            && input is CoreInput.HeldSlicesReported or CoreInput.TrashedSlicesChanged or CoreInput.WantedModelsChanged
            or CoreInput.PinsChanged)
            NextDueMs = now.MonotonicMs;
    }

    /// <summary>Explains why this node does not know a model's health, or returns null if it does.</summary>
    public string? ExplainUntracked(Hash256 model)
    {
        var bucket = GetBucket(model);
        if (subscriptions.IsWatched(bucket)) return null;
        if (subscriptions.Has(bucket))
            return "this node has only just started to track this model and does not know yet who holds it";
        var others = views.Members.Nodes.Values.Count(n => n.Buckets.Count == 0 || n.Buckets.Contains((uint)bucket));
        return "tracked by other nodes: the network is too large for every node to track every model, and this " +
            $"model is in catalogue shard {bucket}, which {Plural.Format(others, "node tracks", "nodes track")}";
    }

    /// <summary>Subscribes to the buckets this node needs and connects to their other subscribers.</summary>
    public void Update(Instant now)
    {
        // Creating thousands of keys in a few subnets must not be enough to bucket the network.
        var members = views.Members.Nodes.Count - views.Members.Admission.OverLimitCount;
        if (subscriptions.ShouldShard(members, views.Members.ShardedCount)) StartSharding(now);
        else if (subscriptions.ShouldUnshard(members)) StopSharding(now);
        if (now.MonotonicMs < NextDueMs) return;
        FindUnderservedBuckets(now);
        if (subscriptions.Renew(GetWantedBuckets(), Timings, now)) Resubscribe(now);
        var wasBusy = subscriptions.IsActive;
        if (subscriptions.UpdateWatched(Timings, now)) views.SetWatchedBuckets(subscriptions.Watched);
        if (wasBusy && !subscriptions.IsActive) gossip.UnlinkBuckets();
        var lacksLinks = gossip.UpdateBuckets(now);
        NextDueMs = subscriptions.IsActive
            ? now.MonotonicMs + Timings.ReconcileMs / (lacksLinks ? 50 : 10) : long.MaxValue;
    }

    /// <summary>
    /// Returns the buckets to subscribe to, by priority: for stored or pinned models, for models that the user is
    /// waiting for, then those with too few subscribers.
    /// </summary>
    private IEnumerable<int> GetWantedBuckets() =>
        replication.RelevantModels.Concat(_wanted).Select(GetBucket).Concat(_underserved);

    /// <summary>
    /// Finds the buckets that too few nodes with free space follow. Does nothing just after startup, when
    /// other nodes' subscriptions may not be known yet.
    /// </summary>
    private void FindUnderservedBuckets(Instant now)
    {
        if (!subscriptions.IsSharded || health.IsQuiet(now)
            || now.MonotonicMs - _underservedCheckedMs < Timings.ReconcileMs) return;
        (_underserved, _underservedCheckedMs) =
            (UndersubscribedBucketSelector.SelectBuckets(view.Get(), subscriptions, now), now.MonotonicMs);
    }

    private void StartSharding(Instant now)
    {
        (_underserved, _underservedCheckedMs) = ([], now.MonotonicMs);
        subscriptions.Shard(GetWantedBuckets(), Timings, now);
        updater.Restrict(subscriptions.CreateFilter(), now);
        OnScopeChanged(now);
    }

    private void StopSharding(Instant now)
    {
        subscriptions.Unshard(now);
        records.KeepAll();
        OnScopeChanged(now);
    }

    private void OnScopeChanged(Instant now)
    {
        NextDueMs = now.MonotonicMs;
        node.OnBucketsChanged();
        views.SetWatchedBuckets(subscriptions.Watched);
        gossip.OnScopeChanged(now);
    }

    private void Resubscribe(Instant now)
    {
        updater.Restrict(subscriptions.CreateFilter(), now);
        node.OnBucketsChanged();
        views.SetWatchedBuckets(subscriptions.Watched);
    }
}
