using Google.Protobuf;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Protocol.Records;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Core.Gossip;

/// <summary>Fuzzes a core with mutated frames: it must not throw, and its memory use must stay bounded.</summary>
[Collection(MemoryMeasuringTests.Name)]
public sealed class FrameFuzzTests
{
    private const ulong Seed = 20_270_115;
    private const int Mutations = 100_000, MaxOutputs = 2_000;
    private const long MaxGrowth = 64L << 20;

    private readonly SplitMix64 _random = new(Seed);

    [Fact]
    public void Handle_MutatedFrames_NeverThrowsAndUsesBoundedMemory()
    {
        var bench = new CoreRig();
        var samples = CreateSampleFrames(bench);
        var peer = 2;
        var session = bench.OpenLink(peer);
        var before = GC.GetTotalMemory(forceFullCollection: true);
        for (var i = 0; i < Mutations; i++)
        {
            var bytes = Mutate(samples[(int)_random.NextBelow(samples.Count)], samples);
            if (!TryParse(bytes, out var frame)) continue;
            // A peer that sends invalid data is disconnected and soon banned, so continue with a new one.
            if (!bench.Core.Peers.Any()) session = bench.OpenLink(++peer);
            Feed(bench, session, frame, $"mutation {i} of seed {Seed}: {Convert.ToHexString(bytes)}");
            if (i % 100 == 0) bench.Ticks(100);
        }
        var growth = GC.GetTotalMemory(forceFullCollection: true) - before;
        Assert.True(growth < MaxGrowth, $"memory grew by {growth >> 20} MiB");
        GC.KeepAlive(bench);
    }

    [Fact]
    public void Handle_MutatedBodiesWithValidSignature_NeverThrows()
    {
        var bench = new CoreRig();
        var peer = 2;
        var session = bench.OpenLink(peer);
        var bodies = CreateSampleBodies();
        var accepted = 0;
        for (var i = 0; i < 20_000; i++)
        {
            var (kind, subject, body) = bodies[(int)_random.NextBelow(bodies.Count)];
            var mutated = Mutate(body, [.. bodies.Select(b => b.Body)]);
            if (_random.NextBelow(4) == 0) subject = [.. Mutate(subject, [subject]).Take(64)];
            var key = _random.NextBelow(2) == 0 ? TestRecords.Founder : TestRecords.Bob;
            // Leave the charter intact: a founder can always break their own network, which says nothing about
            // robustness.
            if (kind == RecordKind.Charter) key = TestRecords.Bob;
            if (!bench.Core.Peers.Any()) session = bench.OpenLink(++peer);
            var push = new V1.Push { Envelopes = { SignEnvelope(key, kind, subject, mutated, bench.Now, (ulong)i) } };
            var before = bench.Core.Records.Count();
            Feed(bench, session, new V1.Frame { Push = push },
                $"mutation {i} of seed {Seed}: {kind} {Convert.ToHexString(mutated)}");
            if (bench.Core.Records.Count() > before) accepted++;
            if (i % 50 == 0) bench.Ticks(1_000);
        }
        Assert.True(
            accepted > 100,
            $"only {accepted} mutations were accepted: the test does not reach the code after validation");
        Assert.NotNull(bench.Core.View);
        Assert.NotEmpty(bench.Core.View.Nodes);
    }

    /// <summary>Lengths near 2^31 in a nested message make the protobuf library go outside its buffer.</summary>
    [Theory]
    [InlineData(RecordKind.Node, "0A000AFFFFFFFF078004")]
    [InlineData(RecordKind.Charter, "12001AFFFFFFFF078004")]
    [InlineData(RecordKind.Charter, "1A001AFFFFFFFF078004")]
    public void Handle_SignedBodyWithHugeLength_IsRejected(RecordKind kind, string body)
    {
        var bench = new CoreRig();
        var session = bench.OpenLink(2);
        var bytes = SignEnvelope(TestRecords.Bob, kind, [], Convert.FromHexString(body), bench.Now, 1);
        Feed(bench, session, new V1.Frame { Push = new V1.Push { Envelopes = { bytes } } }, body);
        Assert.Empty(bench.Core.Peers);
    }

    private static void Feed(CoreRig bench, SessionId session, V1.Frame frame, string context)
    {
        try
        {
            var outputs = bench.Frame(session, frame);
            Assert.True(outputs.Count <= MaxOutputs, $"{outputs.Count} outputs");
        }
        catch (Exception e) when (e is not Xunit.Sdk.XunitException)
        {
            Assert.Fail($"{context}\n{e}");
        }
    }

    private static bool TryParse(byte[] bytes, out V1.Frame frame)
    {
        try
        {
            frame = V1.Frame.Parser.ParseFrom(bytes);
            return true;
        }
        catch (InvalidProtocolBufferException)
        {
            frame = new V1.Frame();
            return false;
        }
    }

    /// <summary>Signs arbitrary bytes as a record body, using the layout in records.proto.</summary>
    private static ByteString SignEnvelope(
        SimKey key, RecordKind kind, byte[] subject, byte[] body, Instant now, ulong seq)
    {
        var envelope = new V1.Envelope
        {
            Author = ByteString.CopyFrom(key.PublicKey),
            Kind = (uint)kind,
            Subject = ByteString.CopyFrom(subject),
            Seq = seq + 1,
            IssuedMs = (ulong)now.UnixMs,
            TtlS = 20,
            Body = ByteString.CopyFrom(body),
        };
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        writer.Write("weightswarm/1\0"u8);
        writer.Write(TestRecords.Network.Hash.ToArray());
        writer.Write((ushort)key.PublicKey.Length);
        writer.Write(key.PublicKey);
        writer.Write((ushort)kind);
        writer.Write((ushort)subject.Length);
        writer.Write(subject);
        writer.Write(envelope.Seq);
        writer.Write(envelope.IssuedMs);
        writer.Write(envelope.TtlS);
        writer.Write(body.Length);
        writer.Write(body);
        envelope.Signature = ByteString.CopyFrom(key.Sign(stream.ToArray()));
        return envelope.ToByteString();
    }

    private byte[] Mutate(byte[] sample, List<byte[]> others)
    {
        var bytes = new List<byte>(sample);
        for (var times = 1 + _random.NextBelow(4); times > 0; times--)
        {
            var at = (int)_random.NextBelow(bytes.Count + 1);
            switch (_random.NextBelow(5))
            {
                case 0 when at < bytes.Count: bytes[at] ^= (byte)(1 << (int)_random.NextBelow(8)); break;
                case 1 when at < bytes.Count: bytes[at] = (byte)_random.Next(); break;
                case 2: bytes.Insert(at, (byte)_random.Next()); break;
                case 3 when at < bytes.Count:
                    bytes.RemoveRange(at, (int)_random.NextBelow(bytes.Count - at) + 1);
                    break;
                default:
                    var other = others[(int)_random.NextBelow(others.Count)];
                    var from = (int)_random.NextBelow(other.Length + 1);
                    bytes.InsertRange(at, other[from..]);
                    break;
            }
        }
        return [.. bytes];
    }

    private static List<byte[]> CreateSampleFrames(CoreRig bench)
    {
        var entry = TestRecords.Entry(TestRecords.Founder, "a/b");
        var node = bench.NodeRecord(9, 1, CoreRig.GetPeerAddress(9));
        var reconciler = new WeightSwarm.Core.Protocol.Reconciliation.RecordSetReconciler(new());
        V1.Frame[] frames =
        [
            CoreRig.Hello(), CoreRig.Push(node, entry), CoreRig.IHave(node),
            new() { Graft = new V1.Graft { Ids = { node.Id.Prefix } } }, new() { Prune = new V1.Prune() },
            new() { Ping = new V1.Ping { Nonce = 1 } }, new() { Pong = new V1.Pong { Nonce = 1, UnixMs = 2 } },
            new() { Reconcile = reconciler.Start(1, new byte[16]) },
            new() { Want = new V1.Want { Ids = ByteString.CopyFrom(node.Id.ToArray()) } },
            new() { ContentGet = new V1.ContentGet { Hash = ByteString.CopyFrom(new byte[32]) } },
            new() { ContentPart = new V1.ContentPart { Hash = ByteString.CopyFrom(new byte[32]), Total = 5 } },
            new() { Neighbour = new V1.Neighbour { Active = true, Urgent = true } },
            new() { Close = new V1.Close { Reason = "bye" } },
        ];
        return [.. frames.Select(f => f.ToByteArray())];
    }

    private static List<(RecordKind Kind, byte[] Subject, byte[] Body)> CreateSampleBodies()
    {
        var model = Hash256.Compute("model"u8);
        var slice = RecordBodyCodec.CreateSliceSubject(model, 1);
        var bob = TestRecords.Bob.Id.Hash.ToArray();
        var node = new V1.Node { DonatedBytes = 1 << 30, FreeBytes = 1 << 30, Operator = "o", Site = "s" };
        node.Endpoints.Add(new V1.Endpoint { Ip = ByteString.CopyFrom(10, 0, 9, 1), GossipPort = 7000 });
        return
        [
            (RecordKind.Charter, [], RecordBodyCodec.MapCharter("x", ReplicationPolicy.Default).ToByteArray()),
            (RecordKind.Entry, model.ToArray(), RecordBodyCodec.MapEntry(TestRecords.EntryValue("a/b")).ToByteArray()),
            (RecordKind.Node, [], node.ToByteArray()),
            (RecordKind.Holding, model.ToArray(), new V1.Holding { Verified = ByteString.CopyFrom(0xF) }.ToByteArray()),
            (RecordKind.Claim, slice, new V1.Claim { Score = 1, ProgressPercent = 5 }.ToByteArray()),
            (RecordKind.ReleaseIntent, slice, new V1.ReleaseIntent { TicketMs = 1, Reason = "r" }.ToByteArray()),
            (RecordKind.Observation, bob, new V1.Observation { Down = true, SinceMs = 1 }.ToByteArray()),
            (RecordKind.AuditReport, bob, [1, 2, 3]),
            (RecordKind.Renewal, [], LeaseRenewalCodec.Write([1, 1UL << 63]).ToByteArray()),
        ];
    }
}
