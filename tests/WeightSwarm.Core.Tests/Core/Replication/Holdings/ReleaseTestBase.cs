using System.Collections.Immutable;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Gossip;
using WeightSwarm.Tests.Core.Protocol.Records;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Core.Replication.Holdings;

/// <summary>
/// Runs releases in a complete core. The test acts as the other holders. Uses drill timings and a target of two copies.
/// </summary>
public abstract class ReleaseTestBase
{
    private protected static TimingProfile Timings => TimingProfile.Drill;

    private protected CatalogueEntry Entry { get; } = TestRecords.EntryValue("org/model");
    private protected Dictionary<int, SessionId> Peers { get; } = [];
    private protected CoreRig Bench { get; set; } = new();
    private protected uint UsualAbsenceS { get; set; }

    private protected Hash256 Model => Entry.ModelId;

    /// <summary>Starts with all four slices on this node and on the given peers.</summary>
    private protected void Start(params int[] peers)
    {
        Bench.Handle(new CoreInput.HeldSlicesReported(Model, SliceSet.All(4), InPlace: false));
        Bench.Handle(new CoreInput.StartupLoadCompleted());
        ConnectHolders(peers);
    }

    /// <summary>Connects the given peers, each holding all four slices.</summary>
    private protected void ConnectHolders(params int[] peers)
    {
        Bench.Handle(new CoreInput.RecordPublishRequested(TestRecords.Entry(TestRecords.Founder, "org/model")));
        foreach (var peer in peers)
        {
            Peers[peer] = Bench.OpenLink(peer);
            PushRecord(peer, RecordKind.Node, [], new V1.Node
            {
                FreeBytes = 1,
                UsualAbsenceS = UsualAbsenceS,
                // The holders with the largest donations keep their copies, so this node is the one to trim.
                DonatedBytes = 1UL << 50,
                Endpoints =
                {
                    new V1.Endpoint
                    {
                        Ip = Google.Protobuf.ByteString.CopyFrom(10, 0, (byte)peer, 1),
                        GossipPort = 7000,
                    },
                },
            });
            PushRecord(peer, RecordKind.Holding, Model.ToArray(), new V1.Holding
            {
                Verified = Google.Protobuf.ByteString.CopyFrom(SliceSet.All(4).ToBitmap()),
            });
        }
        Advance(Timings.StartupQuietMs + 200);
    }

    private protected void PushRecord(int peer, RecordKind kind, byte[] subject, Google.Protobuf.IMessage body) =>
        Bench.Frame(Peers[peer], CoreRig.Push(RecordEnvelopeCodec.Write(
            new SimKey(7, peer), TestRecords.Network, kind, subject, body, (ulong)Bench.Now.UnixMs, Bench.Now.UnixMs,
            30_000)));

    /// <summary>Advances time while the peers answer every ping.</summary>
    private protected List<CoreOutput> Advance(long ms)
    {
        List<CoreOutput> all = [];
        for (var passed = 0L; passed < ms; passed += 100)
        {
            var outputs = Bench.Ticks(100);
            all.AddRange(outputs);
            foreach (var send in outputs.OfType<CoreOutput.SendFrameRequest>().Where(s => s.Frame.Ping is not null))
                all.AddRange(Bench.Frame(send.Session, new V1.Frame
                {
                    Pong = new V1.Pong { Nonce = send.Frame.Ping.Nonce, UnixMs = (ulong)Bench.Now.UnixMs },
                }));
        }
        return all;
    }

    private protected void Demand(long bytes = long.MaxValue, long? deadlineUnixMs = null) =>
        Bench.Handle(new CoreInput.FreeUpSpaceRequestsChanged([new FreeUpSpaceRequest(
            "/donation", ReleaseReason.Drain, bytes, deadlineUnixMs,
            ImmutableSortedDictionary<Hash256, SliceSet>.Empty.Add(Model, SliceSet.All(4)))]));

    private protected List<CoreOutput> Answer(IEnumerable<CoreOutput> outputs, StorageChallengeOutcome outcome) =>
        Answer(outputs, _ => outcome);

    /// <summary>Answers the challenges among the outputs, and those that the answers let the core send.</summary>
    private List<CoreOutput> Answer(
        IEnumerable<CoreOutput> outputs, Func<CoreOutput.PossessionChallengeRequest, StorageChallengeOutcome> decide)
    {
        List<CoreOutput> after = [.. outputs.OfType<CoreOutput.PossessionChallengeRequest>()
            .SelectMany(request => Bench.Handle(new CoreInput.PossessionChallengeEnded(
                request.Holder, request.Model, request.Slice, request.Nonce, decide(request), 0)))];
        return after.Count == 0 ? after : [.. after, .. Answer(after, decide)];
    }

    private protected static List<Record> GetOwnPersisted(IEnumerable<CoreOutput> outputs, RecordKind kind) =>
        [.. outputs.OfType<CoreOutput.SaveRecordRequest>().Select(p => p.Record)
            .Where(r => r.Kind == kind && r.Author == TestRecords.Alice.Id)];

    private protected CatalogueEntry PublishOtherModel()
    {
        var other = TestRecords.EntryValue("org/new") with { ModelId = Hash256.Compute("new"u8) };
        Bench.Handle(new CoreInput.RecordPublishRequested(TestRecords.CreateSigned(
            TestRecords.Founder, RecordKind.Entry, other.ModelId.ToArray(), RecordBodyCodec.MapEntry(other),
            Timings.LeaseTtlMs)));
        return other;
    }

    /// <summary>Advances time by four release waits, answering challenges as they are sent.</summary>
    private protected List<CoreOutput> AdvanceAnswering(Func<CoreOutput.PossessionChallengeRequest, bool> isProven)
    {
        List<CoreOutput> all = [];
        for (var passed = 0L; passed < 4 * Timings.ReleaseWaitMs; passed += 100)
        {
            var outputs = Advance(100);
            all.AddRange(outputs);
            all.AddRange(Answer(
                outputs,
                request => isProven(request) ? StorageChallengeOutcome.Proven : StorageChallengeOutcome.NotHeld));
        }
        return all;
    }
}
