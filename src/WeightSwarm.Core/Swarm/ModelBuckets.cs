using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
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
/// Manages bucket subscriptions. A network with more than <see cref="BucketRules.Above"/> nodes is sharded: each node
/// follows only the buckets of the models relevant to it, plus one assigned bucket. Smaller networks are unaffected.
/// </summary>
internal sealed class ModelBuckets(
    NodeId self, Subscriptions subscriptions, RecordSet records, SwarmViewBuilder views, ViewUpdater updater,
    GossipState gossip, ReplicationState replication, OwnNode node, SelfTrust trust, CurrentView view)
{
    private ImmutableSortedSet<Hash256> _wanted = [];
    private IReadOnlyList<int> _relieved = [];
    private long _reliefMs;

    /// <summary>Time (monotonic) of the next update, or <see cref="long.MaxValue"/> for never.</summary>
    public long NextDueMs { get; private set; } = long.MaxValue;

    /// <summary>The buckets that this node subscribes to, ascending, or null for all.</summary>
    public IReadOnlyCollection<int>? Own => subscriptions.IsParted ? [.. subscriptions.Own] : null;

    private Pace Pace => records.Pace;

    /// <summary>Returns a model's bucket in this network.</summary>
    public int Of(Hash256 model) => Bucket.Of(model, subscriptions.Rules.Bits);

    /// <summary>Sets the models that this node must keep regardless of other replicas.</summary>
    public void Want(ImmutableSortedSet<Hash256> models) => _wanted = models;

    /// <summary>
    /// Schedules a subscription update for the next tick if an input may have changed the relevant models.
    /// </summary>
    public void Note(CoreInput input, Instant now)
    {
        if (subscriptions.IsParted && input is CoreInput.SlicesHeld or CoreInput.TrashHeld or CoreInput.ModelsWanted)
            NextDueMs = now.MonotonicMs;
    }

    /// <summary>Explains why this node does not know a model's health, or returns null if it does.</summary>
    public string? WhyNotWatched(Hash256 model)
    {
        var bucket = Of(model);
        if (subscriptions.IsWatched(bucket)) return null;
        if (subscriptions.Has(bucket))
            return "this node has only just started to track this model and does not know yet who holds it";
        var others = views.Members.Nodes.Values.Count(n => n.Buckets.Count == 0 || n.Buckets.Contains((uint)bucket));
        return $"tracked by other nodes: the network is too large for every node to track every model, and this " +
            $"model is in bucket {bucket}, which {Plural.Format(others, "node tracks", "nodes track")}";
    }

    /// <summary>Subscribes to the buckets that are needed and connects to their other subscribers.</summary>
    public void Update(Instant now)
    {
        // Creating thousands of keys in a few subnets must not be enough to shard the network.
        var members = views.Members.Nodes.Count - views.Members.Census.Over;
        if (subscriptions.MustPart(members, views.Members.OfSomeBuckets)) Part(now);
        else if (subscriptions.MustJoin(members)) Join(now);
        if (now.MonotonicMs < NextDueMs) return;
        Relieve(now);
        if (subscriptions.Renew(Wanted(), Pace, now)) Resubscribe(now);
        var wasBusy = subscriptions.IsBusy;
        if (subscriptions.Watch(Pace, now)) views.Watch(subscriptions.Watched);
        if (wasBusy && !subscriptions.IsBusy) gossip.UnlinkBuckets();
        var lacksLinks = gossip.UpdateBuckets(now);
        NextDueMs = subscriptions.IsBusy
            ? now.MonotonicMs + Pace.ReconcileMs / (lacksLinks ? 50 : 10) : long.MaxValue;
    }

    /// <summary>
    /// Returns buckets by priority: those of held models, of wanted models, then those short of candidates.
    /// </summary>
    private IEnumerable<int> Wanted() => replication.Concerns.Concat(_wanted).Select(Of).Concat(_relieved);

    /// <summary>
    /// Finds buckets that lack candidates, once other nodes have had time to publish their subscriptions.
    /// </summary>
    private void Relieve(Instant now)
    {
        if (!subscriptions.IsParted || trust.IsQuiet(now) || now.MonotonicMs - _reliefMs < Pace.ReconcileMs) return;
        (_relieved, _reliefMs) = (Relief.Of(view.Get(), subscriptions, now), now.MonotonicMs);
    }

    private void Part(Instant now)
    {
        (_relieved, _reliefMs) = ([], now.MonotonicMs);
        subscriptions.Part(Wanted(), Pace, now);
        KeepOwn(now);
        ScopeChanged(now);
    }

    private void Join(Instant now)
    {
        subscriptions.Join(now);
        records.KeepAll();
        ScopeChanged(now);
    }

    private void ScopeChanged(Instant now)
    {
        NextDueMs = now.MonotonicMs;
        node.BucketsChanged();
        views.Watch(subscriptions.Watched);
        gossip.ScopeChanged(now);
    }

    private void Resubscribe(Instant now)
    {
        KeepOwn(now);
        node.BucketsChanged();
        views.Watch(subscriptions.Watched);
    }

    private void KeepOwn(Instant now) =>
        updater.Keep(new KeptBuckets(self, subscriptions.Rules.Bits, subscriptions.Own), now);
}
