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
/// In a network of more nodes than <see cref="BucketRules.Above"/> a node hears only of the models of some buckets:
/// those that it has to do with, and one that is its duty. The network is then parted. Below that none of this shows.
/// </summary>
internal sealed class ModelBuckets(
    NodeId self, Subscriptions subscriptions, RecordSet records, SwarmViewBuilder views, ViewUpdater updater,
    GossipState gossip, ReplicationState replication, OwnNode node, SelfTrust trust, CurrentView view)
{
    private ImmutableSortedSet<Hash256> _wanted = [];
    private IReadOnlyList<int> _relieved = [];
    private long _reliefMs;

    /// <summary>When (monotonic) there is something to do; <see cref="long.MaxValue"/> for never.</summary>
    public long NextDueMs { get; private set; } = long.MaxValue;

    /// <summary>The buckets that this node subscribes to, ascending; null: to all.</summary>
    public IReadOnlyCollection<int>? Own => subscriptions.IsParted ? [.. subscriptions.Own] : null;

    private Pace Pace => records.Pace;

    /// <summary>The bucket of a model in this network.</summary>
    public int Of(Hash256 model) => Bucket.Of(model, subscriptions.Rules.Bits);

    /// <summary>The models that this node is to keep, whoever else has them.</summary>
    public void Want(ImmutableSortedSet<Hash256> models) => _wanted = models;

    /// <summary>The node may have to do with other models than before: it subscribes to their buckets at the next
    /// tick.</summary>
    public void Note(CoreInput input, Instant now)
    {
        if (subscriptions.IsParted && input is CoreInput.SlicesHeld or CoreInput.TrashHeld or CoreInput.ModelsWanted)
            NextDueMs = now.MonotonicMs;
    }

    /// <summary>Why this node cannot tell how a model does, in words; null when it can.</summary>
    public string? WhyNotWatched(Hash256 model)
    {
        var bucket = Of(model);
        if (subscriptions.IsWatched(bucket)) return null;
        if (subscriptions.Has(bucket))
            return "this node has just begun to hear of it, and does not know yet who holds it";
        var others = views.Members.Nodes.Values.Count(n => n.Buckets.Count == 0 || n.Buckets.Contains((uint)bucket));
        return "others watch it: the network has more nodes than all can hear of, and this model is in bucket " +
            $"{bucket}, of which {Plural.Format(others, "node hears", "nodes hear")}";
    }

    /// <summary>Subscribes to what there is a reason for, and looks for others who do.</summary>
    public void Update(Instant now)
    {
        // Whoever makes thousands of keys in a few networks must not part the network.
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

    /// <summary>What the node holds comes before what it would like to have, and that before what others
    /// need.</summary>
    private IEnumerable<int> Wanted() => replication.Concerns.Concat(_wanted).Select(Of).Concat(_relieved);

    /// <summary>Looks where takers are missing, once the others have had the time to say what they subscribe
    /// to.</summary>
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
