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

/// <summary>The parts of a core, each with its own state, and which of them knows which.</summary>
internal sealed class SwarmParts
{
    /// <summary>Parts that have heard nothing yet.</summary>
    public SwarmParts(CoreParts core, Instant now)
    {
        var author = new RecordAuthor(core.Signer, core.Network, core.Sequence);
        var random = new SplitMix64(core.Seed);
        var salt = BinaryPrimitives.ReadUInt64LittleEndian(FingerprintKey.DeriveSalt(core.Secret.Span, 0));
        Self = author.Id;
        Time = new CoreTime(now);
        Records = new RecordSet(core.Network, core.Verifier, core.Known, salt);
        Views = new SwarmViewBuilder(Self, salt) { BucketBits = core.Buckets.Bits };

        Liveness = new LivenessState(Self, now.MonotonicMs, salt);
        var patience = new Patience();
        Watch = new Watch(Self, Liveness, patience, Views.Members);
        Trust = new SelfTrust(Records, Clocks, Watch, now);
        Clones = new CloneWatch(Self, Records, Time);
        View = new CurrentView(Views, Liveness, Watch);

        var members = new KnownMembers(Self, Views.Members, Watch, Time);
        var subscriptions = new Subscriptions(Self, core.Buckets, now.MonotonicMs);
        Gossip = new GossipState(new GossipParts(
            Self, Records, Outbox, random.Split(), core.Secret, members, Liveness, Clocks, patience)
        {
            TrustsPeers = core.TrustsPeers,
            Buckets = new BucketBook(subscriptions, Views),
        });
        Updater = new ViewUpdater(Records, Views, Liveness, Outbox);
        Publisher = new Publisher(author, Records, Updater, Gossip, Clocks, Outbox, Time);

        Replication = new ReplicationState(Self, Outbox, Publisher);
        Releases = new ReleaseState(Self, Outbox, Replication, core.Secret, random.Split(), Publisher);
        Audits = new AuditState(Self, Outbox, core.Secret, Records);
        Timed = new TimedState(Self, Outbox, core.Secret);
        Progress = new ProgressState(Outbox, Views, core.Secret);

        Node = new OwnNode(Records, Publisher, Gossip.Reachability, subscriptions, Clones);
        Leases = new OwnLeases(Self, Records, Publisher, Node, Replication, Clones, Trust);
        Buckets = new ModelBuckets(
            Self, subscriptions, Records, Views, Updater, Gossip, Replication, Node, Trust, View);
    }

    /// <summary>Makes the next tick publish the node record, the holdings and the audit report again.</summary>
    public void PublishAgain()
    {
        Node.PublishAgain();
        Replication.PublishAgain();
        Audits.PublishAgain();
    }

    public NodeId Self { get; }
    public CoreTime Time { get; }
    public Outbox Outbox { get; } = new();

    /// <summary>Every live record.</summary>
    public RecordSet Records { get; }
    /// <summary>What the records say, as the planner sees it.</summary>
    public SwarmViewBuilder Views { get; }
    /// <summary>The newest view.</summary>
    public CurrentView View { get; }
    /// <summary>Keeps the view in step with the records.</summary>
    public ViewUpdater Updater { get; }

    /// <summary>Who is present.</summary>
    public LivenessState Liveness { get; }
    /// <summary>Whom this node watches, and who watches it.</summary>
    public Watch Watch { get; }
    /// <summary>What time it is, and what peers think of that.</summary>
    public ClockWatch Clocks { get; } = new();
    /// <summary>Whether this node may believe what it sees.</summary>
    public SelfTrust Trust { get; }
    /// <summary>Whether another node runs with its key.</summary>
    public CloneWatch Clones { get; }

    /// <summary>Streams to peers, and all that goes over them.</summary>
    public GossipState Gossip { get; }
    /// <summary>Makes this node's own records and spreads them.</summary>
    public Publisher Publisher { get; }
    /// <summary>This node's own node record.</summary>
    public OwnNode Node { get; }
    /// <summary>What keeps its node record and holdings.</summary>
    public OwnLeases Leases { get; }
    /// <summary>Of which models it hears.</summary>
    public ModelBuckets Buckets { get; }

    /// <summary>What it holds and fetches.</summary>
    public ReplicationState Replication { get; }
    /// <summary>What it gives up.</summary>
    public ReleaseState Releases { get; }
    /// <summary>Its audits of others' copies.</summary>
    public AuditState Audits { get; }
    /// <summary>Its timed challenges to others.</summary>
    public TimedState Timed { get; }
    /// <summary>Its challenges to those who say that they are fetching.</summary>
    public ProgressState Progress { get; }
}
