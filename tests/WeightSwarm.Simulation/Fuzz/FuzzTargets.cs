using System.Net;
using System.Text;
using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Reconciliation;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Fuzz;

/// <summary>Fuzz targets for all parsers of untrusted input.</summary>
internal static class FuzzTargets
{
    /// <summary>Creates fresh targets. A target may keep state between inputs.</summary>
    public static IReadOnlyList<FuzzTarget> Create()
    {
        var model = new FuzzModel();
        var records = new FuzzRecords(model);
        var core = new FuzzCore(records);
        return
        [
            new FuzzTarget("frame", core.CreateFrames(), core.Read),
            new FuzzTarget("envelope", records.CreateEnvelopes(), FuzzRecords.Read),
            .. records.CreateBodies().Where(b => Enum.IsDefined(b.Kind)).Select(b => new FuzzTarget(
                $"body-{b.Kind}", [b.Body.ToByteArray()], FuzzRecords.CreateBodyParser(b.Kind, b.Subject))),
            new FuzzTarget("invite", CreateInvites(), ParseInviteText),
            new FuzzTarget("invite-bytes", [.. CreateInvites().Select(GetInvitePayload)], ParseInvitePayload),
            new FuzzTarget("bencode", [model.Torrent], b =>
                BencodeDocument.Parse(b, BencodeLimits.Default, out _) is not null),
            new FuzzTarget("torrent", [model.Torrent], b => Metainfo.Parse(b).Metainfo is not null),
            new FuzzTarget("manifest", [model.Manifest.ToBytes().ToArray()], b =>
                Manifest.Parse(b).Manifest is not null),
            CreateRangesTarget(),
            CreateAnswerTarget(model),
            new FuzzTarget("challenge", [model.Challenge.ToMessage().ToByteArray()], b =>
                TryParse(V1.Challenge.Parser, b) is { } challenge && PossessionChallenge.Read(challenge) is not null),
        ];
    }

    private static List<byte[]> CreateInvites()
    {
        IPEndPoint[] addresses = [new(IPAddress.Parse("203.0.113.7"), 9), new(IPAddress.Parse("2001:db8::1"), 65535)];
        return [.. Enumerable.Range(0, 3).Select(count => Encoding.ASCII.GetBytes(
            new NetworkInvite(FuzzRecords.Network, [.. addresses.Take(count)]).ToString()))];
    }

    private static bool ParseInviteText(byte[] bytes) =>
        NetworkInvite.Parse(Encoding.Latin1.GetString(bytes), out _) is not null;

    /// <summary>Returns an invite's payload: the bytes after "wsw1", without the checksum.</summary>
    private static byte[] GetInvitePayload(byte[] text)
    {
        if (!Base32.TryDecode(Encoding.ASCII.GetString(text).AsSpan(4), out var bytes))
            throw new InvalidOperationException("not an invite");
        return bytes[..^4];
    }

    private static bool ParseInvitePayload(byte[] bytes) =>
        NetworkInvite.Parse(
            "wsw1" + Base32.Encode([.. bytes, .. Hash256.Compute(bytes).ToArray()[..4]]), out _) is not null;

    private static FuzzTarget CreateRangesTarget()
    {
        RecordReconciliationIndex mine = new(), theirs = new();
        for (var i = 0; i < 300; i++)
        {
            var item = new RecordIndexItem((uint)(20_000 + i / 100), Hash256.Compute([(byte)i, (byte)(i >> 8)]));
            if (i % 10 > 0) mine.Add(item);
            if (i % 7 > 0) theirs.Add(item);
        }
        var first = new RecordSetReconciler(theirs).Start(1, new byte[16]);
        var second = new RecordSetReconciler(mine).Handle(first).Reply!;
        return new FuzzTarget("ranges", [first.ToByteArray(), second.ToByteArray()], bytes =>
        {
            if (TryParse(V1.Reconcile.Parser, bytes) is not { } message) return false;
            var asked = new RecordSetReconciler(mine);
            asked.Start(1, new byte[16]);
            return asked.Handle(message).Outcome is not ReconcileOutcome.Malformed;
        });
    }

    private static FuzzTarget CreateAnswerTarget(FuzzModel model)
    {
        var (key, verifier) = (new SimKey(80, 0), new AcceptAllVerifier());
        var answer = PossessionChallengeAnswer.Create(
            key, FuzzRecords.Network, model.Challenge, V1.AnswerState.Held, [model.Proof], 0);
        return new FuzzTarget("answer", [answer.ToByteArray()], bytes =>
            TryParse(V1.Answer.Parser, bytes) is { } read && PossessionChallengeAnswer.Check(
                read, key.Id, FuzzRecords.Network, verifier, model.Challenge, model.Leaves).Fault.Length == 0);
    }

    private static T? TryParse<T>(MessageParser<T> parser, byte[] bytes)
        where T : class, IMessage<T>
    {
        try
        {
            return parser.ParseFrom(bytes);
        }
        catch (Exception e) when (ProtobufErrors.IsMalformed(e))
        {
            return null;
        }
    }
}
