using System.Buffers.Binary;
using WeightSwarm.Core.Cluster.FailureDetection;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip;
using WeightSwarm.Core.Gossip.Publishing;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Reconciliation;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Audits;
using WeightSwarm.Core.Replication.Holdings;

namespace WeightSwarm.Core.Swarm;

/// <summary>Creates and wires the parts of <see cref="SwarmCore"/>, the protocol state machine.</summary>
internal sealed class SwarmComponents
{
    public SwarmComponents(SwarmCoreDependencies dependencies, Instant now)
    {
        var signer = new RecordSigner(dependencies.Signer, dependencies.Network, dependencies.Sequence);
        var random = new SplitMix64(dependencies.Seed);
        var salt = BinaryPrimitives.ReadUInt64LittleEndian(RangeFingerprintKey.DeriveSalt(dependencies.Secret.Span, 0));
        Self = signer.Id;
        Time = new StateMachineClock(now);
        Records = new GossipRecordSet(dependencies.Network, dependencies.Verifier, dependencies.Known, salt);
        Views = new SwarmViewBuilder(Self, salt);

        Liveness = new LivenessState(Self, now.MonotonicMs, salt);
        var timeout = new PeerSilenceTimeout { ToleratedDelayMs = dependencies.ToleratedDelayMs };
        Detector = new FailureDetector(Self, Liveness, timeout, Views.Members);
        Health = new LocalNodeHealthMonitor(Records, Clocks, Detector, Liveness);
        Clones = new ClonedNodeDetector(Self, Records, Time);
        View = new SwarmViewProvider(Views, Liveness, Detector);

        var members = new GossipMembershipProvider(Self, Views.Members, Detector, Time);
        var times = new SavedTimes(Outbox, dependencies.Times);
        Gossip = new GossipCoordinator(new GossipServices(
            Self, Records, Outbox, random.Split(), dependencies.Secret, members, Liveness, Clocks, timeout)
        {
            TrustsPeers = dependencies.TrustsPeers,
        });
        FetchGate = new StartupFetchGate(Records, Gossip, Health);
        Updater = new SwarmViewUpdater(Records, Views, Liveness, Outbox);
        Lapsed = new LapsedRecordKeeper(this);
        Housemates = new HousemateTracker(this);
        Locations = new LocationTracker(this);
        OwnDiskCheck = new DiskCheckPublisher(this);
        DiskChecks = new DiskCheckTracker(this, times);
        Records.Proposals.GetGroup = Views.Members.GetProposerGroup;
        Publisher = new OwnRecordPublisher(signer, Records, Updater, Gossip, Clocks, Time);

        Replication = new ReplicationState(Outbox, Publisher);
        Releases = new ReleaseManager(
            Outbox, Replication, dependencies.Secret, random.Split(), Publisher,
            new SurplusTimers(Outbox, dependencies.SurplusTimers), new ReleasePacer());
        Audits = new AuditRunner(Self, Outbox, dependencies.Secret, Records);
        // The holders must not be able to predict which slices they are asked for.
        var auditSeed = BinaryPrimitives.ReadUInt64LittleEndian(
            Hash256.Compute([.. "weightswarm/holder-audits/1\0"u8, .. dependencies.Secret.Span]).ToArray());
        Holders = new HolderAuditor(Self, Views, Records, Outbox, new SplitMix64(auditSeed));
        Progress = new DownloadProofChallenger(Outbox, Views, dependencies.Secret);

        var endpoints = new OwnEndpointSelector(Self, Gossip.Reachability, Views.Members);
        Node = new NodeRecordPublisher(Records, Publisher, endpoints, Clones);
        Leases = new RecordLeaseRenewer(Records, Publisher, Node, Replication, Clones, Health);
    }

    /// <summary>
    /// Makes the next tick republish this node's description, its lists of stored slices and its audit results.
    /// </summary>
    public void Republish()
    {
        Node.Republish();
        Replication.Holdings.Republish(Clones.IsCloned(Time.Now));
        Audits.Republish();
        Locations.Republish();
    }

    public NodeId Self { get; }
    public StateMachineClock Time { get; }
    public CoreOutbox Outbox { get; } = new();

    /// <summary>All unexpired records known to this node.</summary>
    public GossipRecordSet Records { get; }
    public SwarmViewBuilder Views { get; }
    public SwarmViewProvider View { get; }
    public SwarmViewUpdater Updater { get; }
    public LapsedRecordKeeper Lapsed { get; }

    public LocationTracker Locations { get; }
    public HousemateTracker Housemates { get; }

    public DiskCheckPublisher OwnDiskCheck { get; }
    public DiskCheckTracker DiskChecks { get; }

    public LivenessState Liveness { get; }
    /// <summary>Tracks the nodes that this node monitors for failure, and those that monitor it.</summary>
    public FailureDetector Detector { get; }
    /// <summary>Tracks the wall clock and compares it with the peers' clocks.</summary>
    public ClockMonitor Clocks { get; } = new();
    public LocalNodeHealthMonitor Health { get; }
    public StartupFetchGate FetchGate { get; }
    public ClonedNodeDetector Clones { get; }

    /// <summary>Manages the streams to peers and the gossip exchanged over them.</summary>
    public GossipCoordinator Gossip { get; }
    public OwnRecordPublisher Publisher { get; }
    public NodeRecordPublisher Node { get; }
    public RecordLeaseRenewer Leases { get; }

    /// <summary>The model slices that this node stores, and its running fetches.</summary>
    public ReplicationState Replication { get; }
    public ReleaseManager Releases { get; }
    public AuditRunner Audits { get; }

    public HolderAuditor Holders { get; }
    public DownloadProofChallenger Progress { get; }
}
