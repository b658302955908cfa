using System.Collections.Immutable;
using Google.Protobuf;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Tests.Core.Gossip;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Replication.Holdings;

/// <summary>Drains a core with the default timers. The test is the other holder, and answers at a given rate.</summary>
public sealed class LargeDrainTests
{
    private const int StepSeconds = 5;

    private readonly CoreRig _rig = new(drill: false);
    private readonly Queue<CoreOutput.PossessionChallengeRequest> _requests = [];
    private readonly Dictionary<(Hash256 Model, int Slice), long> _announcedMs = [];
    private int _released;

    [Theory]
    [InlineData(2_000, 100, 60)]
    [InlineData(2_000, 5, 150)]
    [InlineData(200, 1, 90)]
    public void Drain_TakesAsLongAsTheHolderNeedsToAnswer(int slices, int answersPerStep, int minutes)
    {
        Run(Start(slices, scalesLimits: true), minutes, answersPerStep, StorageChallengeOutcome.Proven);

        Assert.Equal(slices, _released);
    }

    [Fact]
    public void Drain_ThatIsInterrupted_WaitsAgainInFull_ButDoesNotBackOff()
    {
        var session = Start(200, scalesLimits: true);
        Run(session, minutes: 25, answersPerStep: 100, StorageChallengeOutcome.Proven);

        _rig.Frame(session, new V1.Frame { Neighbour = new V1.Neighbour() });
        Run(session, minutes: 30, answersPerStep: 100, StorageChallengeOutcome.Proven);
        Assert.Equal(0, _released);
        Run(session, minutes: 5, answersPerStep: 100, StorageChallengeOutcome.Proven);

        Assert.Equal(200, _released);
    }

    [Fact]
    public void Drain_ToAHolderThatProvesNothing_ReleasesNothing()
    {
        Run(Start(200, scalesLimits: true), minutes: 60, answersPerStep: 100, StorageChallengeOutcome.NotHeld);

        Assert.Equal((200, 0), (_announcedMs.Count, _released));
    }

    [Fact]
    public void Drain_ToAnOlderHolder_StaysWithinItsLimit()
    {
        Run(Start(1_000, scalesLimits: false), minutes: 20, answersPerStep: 100, StorageChallengeOutcome.Proven);

        Assert.InRange(_announcedMs.Count, 33, 32 + 16 * 15);
    }

    private SessionId Start(int slices, bool scalesLimits)
    {
        _rig.Publish(ReplicationPolicy.Default with { Domains = FailureDomainRule.Node, Copies = 1 });
        var (session, hello) = (_rig.Open(2).Session, CoreRig.Hello());
        hello.Hello.ScalesLimits = scalesLimits;
        _rig.Frame(session, hello);
        _rig.Frame(session, new V1.Frame { Neighbour = new V1.Neighbour { Active = true } });
        _rig.Frame(session, CoreRig.Push(TestRecords.NodeRecord(TestRecords.Bob, 1, _rig.Now.UnixMs)));
        var held = Enumerable.Range(0, slices / 4)
            .ToImmutableSortedDictionary(i => Hash256.Compute(BitConverter.GetBytes(i)), _ => SliceSet.All(4));
        foreach (var (model, all) in held)
        {
            var entry = RecordBodyCodec.MapEntry(TestRecords.EntryValue("org/model") with { ModelId = model });
            var holding = new V1.Holding { Verified = ByteString.CopyFrom(all.ToBitmap()) };
            _rig.Frame(session, CoreRig.Push(
                TestRecords.CreateSigned(TestRecords.Founder, RecordKind.Entry, model.ToArray(), entry),
                TestRecords.CreateSigned(
                    TestRecords.Bob, RecordKind.Holding, model.ToArray(), holding, TestRecords.Day)));
            _rig.Handle(new CoreInput.HeldSlicesReported(model, all, InPlace: false));
        }
        _rig.Handle(new CoreInput.StartupLoadCompleted());
        _rig.Handle(new CoreInput.FreeUpSpaceRequestsChanged(
            [new FreeUpSpaceRequest("/donation", ReleaseReason.Drain, long.MaxValue, DeadlineUnixMs: null, held)]));
        return session;
    }

    private void Run(SessionId session, int minutes, int answersPerStep, StorageChallengeOutcome outcome)
    {
        for (var step = 0; step < minutes * 60 / StepSeconds; step++)
        {
            _rig.Wait(StepSeconds * 1_000);
            _rig.ReportClock(session, _rig.Now.UnixMs);
            Handle(new CoreInput.Tick());
            for (var i = 0; i < answersPerStep && _requests.TryDequeue(out var request); i++)
                Handle(new CoreInput.PossessionChallengeEnded(
                    request.Holder, request.Model, request.Slice, request.Nonce, outcome, TicketMs: 0));
        }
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
                    var waitedMs = _rig.Now.MonotonicMs - _announcedMs[(request.Model, request.Slice)];
                    Assert.InRange(waitedMs, 30 * TestRecords.Minute, 40 * TestRecords.Minute);
                    Assert.True(request.NeedsEveryPiece);
                    _requests.Enqueue(request);
                    Assert.InRange(_requests.Count, 1, 32);
                    break;
                case CoreOutput.TrashSliceRequest { Unproven: false }:
                    _released++;
                    break;
            }
    }
}
