using Google.Protobuf;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Tests.Core.Protocol.Records;
using static WeightSwarm.Tests.Core.Gossip.CoreRig;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Core.Gossip;

/// <summary>How this version handles records and frames from a later version.</summary>
public sealed class LaterVersionTests
{
    private readonly CoreRig _bench = new();

    private Record CreateLaterRecord(
        RecordKind kind = RecordKind.Node, byte[]? subject = null, IMessage? body = null) =>
        TestRecords.CreateSigned(
            TestRecords.Bob, kind, subject ?? [], body ?? LaterFrames.AddUnknownFields(new V1.Node { Version = "2.0" }),
            issuedMs: _bench.Now.UnixMs, ttlMs: 30_000);

    [Theory]
    [InlineData(RecordKind.Node)]
    [InlineData((RecordKind)999)]
    public void Record_WithUnknownFields_IsStoredForwardedAndServedUnchanged(RecordKind kind)
    {
        var (from, to) = (_bench.OpenLink(2), _bench.OpenLink(3));
        var record = CreateLaterRecord(kind);
        Assert.EndsWith(
            Convert.ToHexString(LaterFrames.UnknownFields), Convert.ToHexString(record.Body), StringComparison.Ordinal);
        var outputs = _bench.Frame(from, Push(record));
        Assert.Equal(record.Bytes.ToArray(), Assert.Single(GetFramesTo(outputs, to)).Push.Envelopes[0].ToByteArray());
        Assert.Contains(
            outputs, o => o is CoreOutput.SaveRecordRequest p && p.Record.Bytes.Span.SequenceEqual(record.Bytes.Span));
        var want = new V1.Frame { Want = new V1.Want { Ids = ByteString.CopyFrom(record.Id.ToArray()) } };
        Assert.Equal(
            record.Bytes.ToArray(), GetFramesTo(_bench.Frame(to, want), to).Single().Push.Envelopes[0].ToByteArray());
    }

    [Fact]
    public void Record_RestoredAfterRestart_IsUnchanged()
    {
        var record = CreateLaterRecord();
        _bench.Handle(new CoreInput.RecordsRestored([record.Bytes]));
        var kept = _bench.Core.Records.Single(r => r.Id == record.Id);
        Assert.Equal(record.Bytes.ToArray(), kept.Bytes.ToArray());
        Assert.Equal("2.0", _bench.Core.Nodes[TestRecords.Bob.Id].Version);
    }

    /// <summary>The signature does not cover such a field, so any relay could put anything in it.</summary>
    [Fact]
    public void Envelope_WithUnknownField_IsRejected()
    {
        var session = _bench.OpenLink(2);
        var push = new V1.Push { Envelopes = { ByteString.CopyFrom([.. CreateLaterRecord().Bytes.Span, 0x48, 1]) } };
        var outputs = _bench.Frame(session, new V1.Frame { Push = push });
        Assert.Contains("Malformed", GetCloseReason(outputs, session), StringComparison.Ordinal);
    }

    [Fact]
    public void Frame_OfUnknownKind_IsIgnored_AndStreamStaysOpen()
    {
        var session = _bench.OpenEstablished(2);
        Assert.Equal(V1.Frame.KindOneofCase.None, LaterFrames.UnknownKindFrame.KindCase);
        Assert.Empty(_bench.Frame(session, LaterFrames.UnknownKindFrame));
        Assert.Empty(_bench.Core.Violations);
        var ping = LaterFrames.AddUnknownFields(
            new V1.Frame { Ping = LaterFrames.AddUnknownFields(new V1.Ping { Nonce = 5 }) });
        Assert.Equal(5UL, Assert.Single(GetFramesTo(_bench.Frame(session, ping), session)).Pong.Nonce);
    }

    [Fact]
    public void Frame_OfUnknownKind_IsRateLimited()
    {
        var session = _bench.OpenEstablished(2);
        for (var i = 0; i < 512; i++) _bench.Frame(session, LaterFrames.UnknownKindFrame);
        Assert.NotEmpty(_bench.Core.Violations);
    }

    [Fact]
    public void Frame_OfUnknownKindBeforeHello_ClosesStream()
    {
        var (session, _) = _bench.Open(2);
        Assert.Contains(
            "hello", GetCloseReason(_bench.Frame(session, LaterFrames.UnknownKindFrame), session),
            StringComparison.Ordinal);
    }

    [Fact]
    public void Hello_OfLaterProtocolWithUnknownFields_IsAccepted()
    {
        var (session, _) = _bench.Open(2);
        var hello = V1.Frame.Parser.ParseFrom(LaterFrames.Encode(Hello()));
        Assert.Equal(2U, hello.Hello.Protocol);
        Assert.Null(GetCloseReason(_bench.Frame(session, hello), session));
        Assert.Single(_bench.Core.Peers);
    }

    [Fact]
    public void Charter_WithUnknownTimingsAndDomainRule_UsesStrictDefaults()
    {
        var body = RecordBodyCodec.MapCharter("later", ReplicationPolicy.Default);
        (body.Policy.Pace, body.Policy.Domains) = ((V1.PaceName)9, (V1.DomainRule)9);
        var record = TestRecords.CreateSigned(TestRecords.Founder, RecordKind.Charter, [], body, seq: 2);
        _bench.Handle(new CoreInput.RecordPublishRequested(record));
        Assert.Equal("later", _bench.Core.Charter!.Name);
        var policy = _bench.Core.Charter.Policy;
        Assert.Equal((TimingProfile.Real, FailureDomainRule.Subnet), (policy.Timings, policy.Domains));
    }

    [Fact]
    public void Entry_InAnUnknownState_IsKeptAndCountsAsWithdrawn()
    {
        var body = RecordBodyCodec.MapEntry(TestRecords.EntryValue("a/b"));
        body.State = (V1.EntryState)9;
        var record = TestRecords.CreateSigned(
            TestRecords.Founder, RecordKind.Entry, body.InfoHashV2.ToByteArray(), body, issuedMs: _bench.Now.UnixMs);
        Assert.Contains(
            _bench.Handle(new CoreInput.RecordPublishRequested(record)), o => o is CoreOutput.SaveRecordRequest);
        Assert.False(RecordBodyCodec.MapEntry(record).Active);
    }

    /// <summary>
    /// Zero means no timestamp: a peer that omits its time must not appear to have a clock set to 1970.
    /// </summary>
    [Fact]
    public void Pong_WithoutTimestamp_DoesNotMakeClockSuspect()
    {
        var session = _bench.OpenEstablished(2);
        var pings = GetFramesTo(_bench.Ticks(100), session).Where(f => f.Ping is not null).ToList();
        _bench.Frame(session, new V1.Frame { Pong = new V1.Pong { Nonce = pings.Single().Ping.Nonce } });
        Assert.Null(_bench.Core.ClockSuspectReason);
        Assert.InRange(_bench.Core.Peers.Single().RttMs, 0, 1000);
    }
}
