using System.Buffers.Binary;
using WeightSwarm.Core.Cluster.FailureDetection;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip;
using WeightSwarm.Core.Gossip.Buckets;
using WeightSwarm.Core.Gossip.Publishing;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Reconciliation;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Audits;
using WeightSwarm.Core.Replication.Holdings;

namespace WeightSwarm.Core.Swarm;

/// <summary>Creates the components of a <see cref="SwarmCore"/> and wires them together.</summary>
internal sealed class SwarmComponents
{
    public SwarmComponents(CoreDependencies dependencies, Instant now)
    {
        var author = new RecordAuthor(dependencies.Signer, dependencies.Network, dependencies.Sequence);
        var random = new SplitMix64(dependencies.Seed);
        var salt = BinaryPrimitives.ReadUInt64LittleEndian(FingerprintKey.DeriveSalt(dependencies.Secret.Span, 0));
        Self = author.Id;
        Time = new CoreTime(now);
        Records = new RecordSet(dependencies.Network, dependencies.Verifier, dependencies.Known, salt);
        Views = new SwarmViewBuilder(Self, salt) { BucketBits = dependencies.Buckets.Bits };

        Liveness = new LivenessState(Self, now.MonotonicMs, salt);
        var timeout = new SilenceTimeout();
        Watch = new FailureDetector(Self, Liveness, timeout, Views.Members);
        Trust = new SelfTrust(Records, Clocks, Watch, now);
        Clones = new CloneDetector(Self, Records, Time);
        View = new CurrentView(Views, Liveness, Watch);

        var members = new KnownMembers(Self, Views.Members, Watch, Time);
        var subscriptions = new Subscriptions(Self, dependencies.Buckets, now.MonotonicMs);
        Gossip = new GossipState(new GossipDependencies(
            Self, Records, Outbox, random.Split(), dependencies.Secret, members, Liveness, Clocks, timeout)
        {
            TrustsPeers = dependencies.TrustsPeers,
            Buckets = new SubscriptionTracker(subscriptions, Views),
        });
        Updater = new ViewUpdater(Records, Views, Liveness, Outbox);
        Publisher = new Publisher(author, Records, Updater, Gossip, Clocks, Outbox, Time);

        Replication = new ReplicationState(Self, Outbox, Publisher);
        Releases = new ReleaseState(Self, Outbox, Replication, dependencies.Secret, random.Split(), Publisher);
        Audits = new AuditState(Self, Outbox, dependencies.Secret, Records);
        Timed = new TimedChallengeState(Self, Outbox, dependencies.Secret);
        Progress = new ProgressState(Outbox, Views, dependencies.Secret);

        Node = new OwnNode(Records, Publisher, Gossip.Reachability, subscriptions, Clones);
        Leases = new OwnLeases(Self, Records, Publisher, Node, Replication, Clones, Trust);
        Buckets = new ModelBuckets(
            Self, subscriptions, Records, Views, Updater, Gossip, Replication, Node, Trust, View);
    }

    /// <summary>Makes the next tick republish the node record, the holdings and the audit report.</summary>
    public void Republish()
    {
        Node.Republish();
        Replication.Republish();
        Audits.Republish();
    }

    public NodeId Self { get; }
    public CoreTime Time { get; }
    public Outbox Outbox { get; } = new();

    /// <summary>All unexpired records known to this node.</summary>
    public RecordSet Records { get; }
    /// <summary>Builds the planner's view from the records.</summary>
    public SwarmViewBuilder Views { get; }
    public CurrentView View { get; }
    /// <summary>Keeps the view in sync with the records.</summary>
    public ViewUpdater Updater { get; }

    /// <summary>Tracks which nodes are reachable.</summary>
    public LivenessState Liveness { get; }
    /// <summary>Tracks the nodes that this node monitors for failure, and those that monitor it.</summary>
    public FailureDetector Watch { get; }
    /// <summary>Tracks the wall clock and compares it with the peers' clocks.</summary>
    public ClockMonitor Clocks { get; } = new();
    /// <summary>Decides whether this node can trust its view of the network.</summary>
    public SelfTrust Trust { get; }
    /// <summary>Detects another node running with this node's key.</summary>
    public CloneDetector Clones { get; }

    /// <summary>Peer streams and their traffic.</summary>
    public GossipState Gossip { get; }
    /// <summary>Signs and broadcasts this node's records.</summary>
    public Publisher Publisher { get; }
    /// <summary>Publishes the record that describes this node.</summary>
    public OwnNode Node { get; }
    /// <summary>Renews the leases of the records that describe this node and the slices it holds.</summary>
    public OwnLeases Leases { get; }
    /// <summary>Manages this node's subscriptions to catalogue shards (buckets).</summary>
    public ModelBuckets Buckets { get; }

    /// <summary>Held slices and running fetches.</summary>
    public ReplicationState Replication { get; }
    /// <summary>Manages the pending releases (deletions) of this node's replicas.</summary>
    public ReleaseState Releases { get; }
    /// <summary>Audits of other nodes' replicas.</summary>
    public AuditState Audits { get; }
    /// <summary>Sends timed proof-of-possession challenges to other nodes that hold replicas.</summary>
    public TimedChallengeState Timed { get; }
    /// <summary>Asks nodes that claim to be fetching a slice to prove their progress.</summary>
    public ProgressState Progress { get; }
}
