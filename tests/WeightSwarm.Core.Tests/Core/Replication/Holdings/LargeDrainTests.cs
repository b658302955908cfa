using System.Collections.Immutable;
using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Gossip;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Replication.Holdings;

/// <summary>Drains a core with the default timers. The test is the other holders, which answer in order.</summary>
public sealed class LargeDrainTests
{
    private const int StepMs = 5_000, FastMs = 50, NeverMs = int.MaxValue;

    private readonly CoreRig _rig = new(drill: false);
    private readonly List<Holder> _holders = [];
    private readonly Dictionary<(Hash256 Model, int Slice), long> _announcedMs = [];
    private int _copies = 1, _released;

    private sealed record Holder(NodeId Node, SessionId Session, int AnswerMs)
    {
        public Queue<CoreOutput.PossessionChallengeRequest> Requests { get; } = [];

        /// <summary>How long the holder has worked on its next answer.</summary>
        public long WorkedMs { get; set; }
    }

    /// <summary>The time limits are shorter than the backoff, so no challenge may time out.</summary>
    [Theory]
    [InlineData(2_000, FastMs, 60)]
    [InlineData(2_000, 1_000, 150)]
    [InlineData(200, 5_000, 90)]
    [InlineData(48, 20_000, 90)]
    [InlineData(20, 50_000, 90)]
    public void Drain_TakesAsLongAsTheHolderNeedsToAnswer(int slices, int answerMs, int minutes)
    {
        Start(slices, answerMs);

        Run(minutes, StorageChallengeOutcome.Proven);

        Assert.Equal(slices, _released);
    }

    [Theory]
    [InlineData(20_000)]
    [InlineData(NeverMs)]
    public void Drain_DoesNotWaitForASlowHolder_IfTheOthersSuffice(int answerMs)
    {
        Start(400, FastMs, answerMs);

        Run(minutes: 45, StorageChallengeOutcome.Proven);

        Assert.Equal(400, _released);
    }

    [Fact]
    public void Drain_WaitsForASlowHolder_IfItIsNeeded()
    {
        _copies = 2;
        Start(48, FastMs, 20_000);

        Run(minutes: 90, StorageChallengeOutcome.Proven);

        Assert.Equal(48, _released);
    }

    [Fact]
    public void Drain_ThatIsInterrupted_WaitsAgainInFull_ButDoesNotBackOff()
    {
        Start(200, FastMs);
        Run(minutes: 25, StorageChallengeOutcome.Proven);

        _rig.Frame(_holders[0].Session, new V1.Frame { Neighbour = new V1.Neighbour() });
        Run(minutes: 30, StorageChallengeOutcome.Proven);
        Assert.Equal(0, _released);
        Run(minutes: 5, StorageChallengeOutcome.Proven);

        Assert.Equal(200, _released);
    }

    [Fact]
    public void Drain_ToAHolderThatProvesNothing_ReleasesNothing()
    {
        Start(200, FastMs);

        Run(minutes: 60, StorageChallengeOutcome.NotHeld);

        Assert.Equal((200, 0), (_announcedMs.Count, _released));
    }

    /// <summary>Starts a drain, with a holder of every slice for each time that one needs to answer.</summary>
    private void Start(int slices, params int[] answerMs)
    {
        _rig.Publish(ReplicationPolicy.Default with { Domains = FailureDomainRule.Node, Copies = _copies });
        var held = Enumerable.Range(0, slices / 4)
            .ToImmutableSortedDictionary(i => Hash256.Compute(BitConverter.GetBytes(i)), _ => SliceSet.All(4));
        foreach (var ms in answerMs) AddHolder(held, ms);
        foreach (var (model, all) in held) _rig.Handle(new CoreInput.HeldSlicesReported(model, all, InPlace: false));
        _rig.Handle(new CoreInput.StartupLoadCompleted());
        _rig.Handle(new CoreInput.FreeUpSpaceRequestsChanged(
            [new FreeUpSpaceRequest("/donation", ReleaseReason.Drain, long.MaxValue, DeadlineUnixMs: null, held)]));
    }

    private void AddHolder(ImmutableSortedDictionary<Hash256, SliceSet> held, int answerMs)
    {
        var peer = 2 + _holders.Count;
        var (key, session) = (new SimKey(7, peer), _rig.OpenEstablished(peer));
        _holders.Add(new Holder(key.Id, session, answerMs));
        _rig.Frame(session, new V1.Frame { Neighbour = new V1.Neighbour { Active = true } });
        _rig.Frame(session, CoreRig.Push(TestRecords.NodeRecord(key, 1, _rig.Now.UnixMs)));
        foreach (var (model, all) in held)
        {
            var entry = RecordBodyCodec.MapEntry(TestRecords.EntryValue("org/model") with { ModelId = model });
            var holding = new V1.Holding { Verified = ByteString.CopyFrom(all.ToBitmap()) };
            _rig.Frame(session, CoreRig.Push(
                TestRecords.CreateSigned(TestRecords.Founder, RecordKind.Entry, model.ToArray(), entry),
                TestRecords.CreateSigned(key, RecordKind.Holding, model.ToArray(), holding, TestRecords.Day)));
        }
    }

    private void Run(int minutes, StorageChallengeOutcome outcome)
    {
        for (var step = 0; step < minutes * TestRecords.Minute / StepMs; step++)
        {
            _rig.Wait(StepMs);
            foreach (var holder in _holders) _rig.ReportClock(holder.Session, _rig.Now.UnixMs);
            Handle(new CoreInput.Tick());
            foreach (var holder in _holders) Answer(holder, outcome);
        }
    }

    private void Answer(Holder holder, StorageChallengeOutcome outcome)
    {
        holder.WorkedMs += StepMs;
        while (holder.WorkedMs >= holder.AnswerMs && holder.Requests.TryDequeue(out var request))
        {
            holder.WorkedMs -= holder.AnswerMs;
            Handle(new CoreInput.PossessionChallengeEnded(
                request.Holder, request.Model, request.Slice, request.Nonce, outcome, TicketMs: 0));
        }
        if (holder.Requests.Count == 0) holder.WorkedMs = 0;
    }

    private void Handle(CoreInput input)
    {
        foreach (var output in _rig.Handle(input))
            switch (output)
            {
                case CoreOutput.StartFullProofRequest { Copy: var copy }:
                    _announcedMs[(copy.Model, copy.Slice)] = _rig.Now.MonotonicMs;
                    Handle(new CoreInput.FullProofEnded(copy));
                    break;
                case CoreOutput.PossessionChallengeRequest request:
                    Queue(request);
                    break;
                case CoreOutput.TrashSliceRequest { Unproven: false }:
                    _released++;
                    break;
            }
    }

    private void Queue(CoreOutput.PossessionChallengeRequest request)
    {
        var requests = _holders.Single(holder => holder.Node == request.Holder).Requests;
        requests.Enqueue(request);
        Assert.InRange(requests.Count, 1, 32);
        Assert.Equal(_copies == 1, request.NeedsEveryPiece);
        if (!request.NeedsEveryPiece) return;
        var waitedMs = _rig.Now.MonotonicMs - _announcedMs[(request.Model, request.Slice)];
        Assert.InRange(waitedMs, 30 * TestRecords.Minute, 40 * TestRecords.Minute);
    }
}
