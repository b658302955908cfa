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
        var author = new RecordSigner(dependencies.Signer, dependencies.Network, dependencies.Sequence);
        var random = new SplitMix64(dependencies.Seed);
        var salt = BinaryPrimitives.ReadUInt64LittleEndian(RangeFingerprintKey.DeriveSalt(dependencies.Secret.Span, 0));
        Self = author.Id;
        Time = new CoreTime(now);
        Records = new RecordSet(dependencies.Network, dependencies.Verifier, dependencies.Known, salt);
        Views = new SwarmViewBuilder(Self, salt) { BucketBits = dependencies.Buckets.Bits };

        Liveness = new LivenessState(Self, now.MonotonicMs, salt);
        var timeout = new SilenceTimeout();
        Watch = new FailureDetector(Self, Liveness, timeout, Views.Members);
        Trust = new LocalReliabilityMonitor(Records, Clocks, Watch, now);
        Clones = new ClonedNodeDetector(Self, Records, Time);
        View = new SwarmViewProvider(Views, Liveness, Watch);

        var members = new GossipMembershipAdapter(Self, Views.Members, Watch, Time);
        var subscriptions = new OwnBucketSubscriptions(Self, dependencies.Buckets, now.MonotonicMs);
        Gossip = new GossipCoordinator(new GossipDependencies(
            Self, Records, Outbox, random.Split(), dependencies.Secret, members, Liveness, Clocks, timeout)
        {
            TrustsPeers = dependencies.TrustsPeers,
            Buckets = new BucketSubscriptionTracker(subscriptions, Views),
        });
        Updater = new SwarmViewUpdater(Records, Views, Liveness, Outbox);
        Publisher = new OwnRecordPublisher(author, Records, Updater, Gossip, Clocks, Outbox, Time);

        Replication = new ReplicationState(Self, Outbox, Publisher);
        Releases = new ReplicaReleaseManager(Self, Outbox, Replication, dependencies.Secret, random.Split(), Publisher);
        Audits = new AuditRunner(Self, Outbox, dependencies.Secret, Records);
        Timed = new TimedHashChallenger(Self, Outbox, dependencies.Secret);
        Progress = new FetchProgressChallenger(Outbox, Views, dependencies.Secret);

        Node = new NodeRecordPublisher(Records, Publisher, Gossip.Reachability, subscriptions, Clones);
        Leases = new RecordLeaseRenewer(Self, Records, Publisher, Node, Replication, Clones, Trust);
        Buckets = new BucketSubscriptionManager(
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
    public CoreOutbox Outbox { get; } = new();

    /// <summary>All unexpired records known to this node.</summary>
    public RecordSet Records { get; }
    /// <summary>Builds the planner's view from the records.</summary>
    public SwarmViewBuilder Views { get; }
    public SwarmViewProvider View { get; }
    /// <summary>Keeps the view in sync with the records.</summary>
    public SwarmViewUpdater Updater { get; }

    /// <summary>Tracks which nodes are reachable.</summary>
    public LivenessState Liveness { get; }
    /// <summary>Tracks the nodes that this node monitors for failure, and those that monitor it.</summary>
    public FailureDetector Watch { get; }
    /// <summary>Tracks the wall clock and compares it with the peers' clocks.</summary>
    public ClockMonitor Clocks { get; } = new();
    /// <summary>Decides whether this node can trust its view of the network.</summary>
    public LocalReliabilityMonitor Trust { get; }
    /// <summary>Detects another node running with this node's key.</summary>
    public ClonedNodeDetector Clones { get; }

    /// <summary>Peer streams and their traffic.</summary>
    public GossipCoordinator Gossip { get; }
    /// <summary>Signs and broadcasts this node's records.</summary>
    public OwnRecordPublisher Publisher { get; }
    /// <summary>Publishes the record that describes this node.</summary>
    public NodeRecordPublisher Node { get; }
    /// <summary>Renews the leases of the records that describe this node and the slices it holds.</summary>
    public RecordLeaseRenewer Leases { get; }
    /// <summary>Manages this node's subscriptions to catalogue shards (buckets).</summary>
    public BucketSubscriptionManager Buckets { get; }

    /// <summary>Held slices and running fetches.</summary>
    public ReplicationState Replication { get; }
    /// <summary>Manages the pending releases (deletions) of this node's replicas.</summary>
    public ReplicaReleaseManager Releases { get; }
    /// <summary>Audits of other nodes' replicas.</summary>
    public AuditRunner Audits { get; }
    /// <summary>Sends timed proof-of-possession challenges to other nodes that hold replicas.</summary>
    public TimedHashChallenger Timed { get; }
    /// <summary>Asks nodes that claim to be fetching a slice to prove their progress.</summary>
    public FetchProgressChallenger Progress { get; }
}
