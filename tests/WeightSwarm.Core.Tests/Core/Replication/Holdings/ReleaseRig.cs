using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Protocol.Records;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Core.Replication.Holdings;

/// <summary>
/// Runs the <see cref="ReleaseManager"/> of node 1 on a view and conditions that the test sets, with the default
/// timers. At first, every node has all slices of one model, and node 1 is the first to trim them.
/// </summary>
internal sealed class ReleaseRig
{
    private readonly List<CoreOutput> _outputs = [];
    private readonly SwarmComponents _parts = new(
        new SwarmCoreDependencies(
            TestRecords.Network, TestRecords.Alice, TestRecords.Alice, new SimDisk(1L << 40), 1, new byte[32]),
        SwarmFixture.Now);

    public ReleaseRig(int others, int slices = 1, int copies = 2)
    {
        var swarm = new SwarmFixture().WithCopies(copies, timings: Timings).With(SwarmFixture.Model(0, slices))
            .Nodes(1, 1 + others, free: 0);
        for (var node = 1; node <= 1 + others; node++) swarm.Holds(node, [.. Enumerable.Range(0, slices)]);
        View = swarm.SeenBy(1).WithNode(1, node => node with { DonatedBytes = 1 });
        Replication.AddHeldSlices(Model, SliceSet.All(slices), inPlace: false);
        Manager = new ReleaseManager(
            _parts.Outbox, Replication, new byte[32], new SplitMix64(7), _parts.Publisher,
            new SurplusTimers(_parts.Outbox, []), new ReleasePacer());
    }

    public static TimingProfile Timings => TimingProfile.Real;
    public static Hash256 Model { get; } = SwarmFixture.Model(0, 1).ModelId;

    public ReleaseManager Manager { get; }
    public ReplicationState Replication => _parts.Replication;
    public SwarmView View { get; set; }
    public ReleaseConditions Conditions { get; set; } = new(null, false, false, Neighbours: 6);
    public Instant Now { get; private set; } = SwarmFixture.Now;

    public ImmutableArray<ReleaseStatus> Releases => Manager.GetStatuses(View, Now);
    public ReleaseStatus Release => Assert.Single(Releases);

    public int Count(ReleasePhase phase) => Releases.Count(release => release.Phase == phase);

    /// <summary>Lists all outputs of one type so far.</summary>
    public List<T> GetOutputs<T>()
    {
        _outputs.AddRange(_parts.Outbox.Drain());
        return [.. _outputs.OfType<T>()];
    }

    /// <summary>Creates a request for all the space of the model's first slices.</summary>
    public static FreeUpSpaceRequest CreateDemand(int slices = 1, ReleaseReason reason = ReleaseReason.Drain) => new(
        "/donation", reason, long.MaxValue, DeadlineUnixMs: null,
        ImmutableSortedDictionary<Hash256, SliceSet>.Empty.Add(Model, SliceSet.All(slices)));

    public void Wait(long ms) => Now = Now.Plus(ms);

    /// <summary>Advances time, and then runs one planner pass.</summary>
    public void Plan(long afterMs = 0)
    {
        Wait(afterMs);
        Manager.Plan(View, Conditions, Now);
        Manager.Update(View, Conditions, planned: true, Now);
    }

    /// <summary>Starts to drain the first slices, and waits until it is their turn to be announced.</summary>
    public void Drain(int slices = 1)
    {
        Manager.SetDemands([CreateDemand(slices)]);
        Plan();
        Plan(Timings.ReleaseStepMs);
    }

    /// <summary>Waits until it is the turn of any surplus slices to be announced.</summary>
    public void AwaitTrims()
    {
        Plan();
        Plan(Timings.SurplusMs);
        Plan(Timings.ReleaseJitterMs);
    }

    /// <summary>Answers every challenge so far with a valid proof.</summary>
    public void Prove(long ticketMs = 0) => Prove(GetOutputs<CoreOutput.PossessionChallengeRequest>(), ticketMs);

    public void Prove(IEnumerable<CoreOutput.PossessionChallengeRequest> requests, long ticketMs = 0)
    {
        foreach (var request in requests)
            Manager.OnProofReceived(
                new CoreInput.PossessionChallengeEnded(
                    request.Holder, request.Model, request.Slice, request.Nonce, StorageChallengeOutcome.Proven,
                    ticketMs),
                View, Conditions, Now);
    }
}
