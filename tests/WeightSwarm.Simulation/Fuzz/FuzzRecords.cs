using System.Net;
using Google.Protobuf;
using WeightSwarm.Core.Cluster.Locations;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Fuzz;

/// <summary>Sample records of every kind, and the parsers for their bodies.</summary>
internal sealed class FuzzRecords(FuzzModel model)
{
    public static SimKey Founder { get; } = new(77, 0);
    public static NetworkId Network { get; } = new(Founder.Id.Hash);
    public static Instant Now { get; } = new(86_400_000, SimWorld.EpochUnixMs);

    /// <summary>Creates a sample subject and body for each kind.</summary>
    public IEnumerable<(RecordKind Kind, byte[] Subject, IMessage Body)> CreateBodies()
    {
        var modelSubject = model.Entry.ModelId.ToArray();
        var slice = RecordBodyCodec.CreateSliceSubject(model.Entry.ModelId, 0);
        var node = new V1.Node { DonatedBytes = 1 << 30, FreeBytes = 1 << 30, Operator = "o", Site = "s" };
        node.Endpoints.Add(new V1.Endpoint { Ip = ByteString.CopyFrom(10, 0, 9, 1), GossipPort = 7000 });
        var rules = ReplicationPolicy.Default with { Timings = TimingProfile.Drill, Domains = FailureDomainRule.Node };
        yield return (RecordKind.Charter, [], RecordBodyCodec.MapCharter("x", rules));
        yield return (RecordKind.Entry, modelSubject, RecordBodyCodec.MapEntry(model.Entry));
        yield return (RecordKind.Node, [], node);
        yield return (RecordKind.Holding, modelSubject, new V1.Holding { Verified = ByteString.CopyFrom(1) });
        yield return (RecordKind.Claim, slice, new V1.Claim { Score = 1, ProgressPercent = 5 });
        yield return (RecordKind.ReleaseIntent, slice, new V1.ReleaseIntent { TicketMs = 1, Reason = "r" });
        yield return (RecordKind.Observation, modelSubject, new V1.Observation { Down = true, SinceMs = 1 });
        yield return (RecordKind.Renewal, [], LeaseRenewalCodec.Write([1, 1UL << 63]));
        yield return (RecordKind.AuditReport, [], new V1.AuditReport
        {
            Passes = { new V1.AuditPass { Copy = 1, Slices = ByteString.CopyFrom(1), Ago = 2 } },
        });
        yield return (RecordKind.Proposal, modelSubject, RecordBodyCodec.MapProposal(model.Entry, "note"));
        yield return (
            RecordKind.Refusal, RecordBodyCodec.CreateRefusalSubject(model.Entry.ModelId, Founder.Id),
            new V1.Refusal { Model = model.Entry.Model, Reason = "r" });
        yield return (
            RecordKind.OriginReport, modelSubject,
            new V1.OriginReport { State = V1.OriginState.Moved, Detail = "org/new", SinceMs = 1, LookedMs = 2 });
        var sighting = new Sighting(Founder.Id, IPAddress.Loopback, 0);
        yield return (RecordKind.Sightings, [], new SightingReport([sighting], 0).Write(1000));
        yield return (RecordKind.DiskCheck, [0], DiskCheckCodec.Write([1, 2]));
        var page = MemberList.GetPage(Founder.Id);
        yield return (RecordKind.MemberList, [page], new MemberList([Founder.Id], [Founder.Id]).Write(page));
        var commit = CommitCodec.Write(model.Entry.ModelId, new("org/m", new('a', 40), default, 1, 1, 1), signedMs: 1);
        yield return (RecordKind.Commit, commit.Subject.ToArray(), commit.Body);
        yield return ((RecordKind)99, modelSubject, new V1.Observation { Down = true, SinceMs = 1 });
    }

    /// <summary>Creates an envelope of each kind, signed by the founder.</summary>
    public List<byte[]> CreateEnvelopes() => [.. CreateBodies().Select(b => RecordEnvelopeCodec.Write(
        Founder, Network, b.Kind, b.Subject, b.Body, 1, Now.UnixMs, 20_000).Bytes.ToArray())];

    /// <summary>
    /// Parses an envelope and, if its body is well-formed, everything that the product reads from it.
    /// </summary>
    public static bool Read(byte[] bytes)
    {
        if (RecordEnvelopeCodec.Read(bytes, Network) is not { } record) return false;
        if (!RecordBodyCodec.IsWellFormed(record)) return false;
        switch (record.Kind)
        {
            case RecordKind.Charter: return RecordBodyCodec.MapCharter(record).Policy.Copies > 0;
            case RecordKind.Entry: return RecordBodyCodec.MapEntry(record).Slices >= 0;
            case RecordKind.Node: return RecordBodyCodec.ReadNode(record).Endpoints.Count >= 0;
            case RecordKind.Holding: return RecordBodyCodec.ReadHolding(record).Verified.Length >= 0;
            case RecordKind.Claim:
                return RecordBodyCodec.ReadClaim(record) is not null
                && RecordBodyCodec.GetSlice(record) >= 0;
            case RecordKind.ReleaseIntent: return RecordBodyCodec.ReadReleaseIntent(record) is not null;
            case RecordKind.Observation: return RecordBodyCodec.ReadObservation(record) is not null;
            case RecordKind.Renewal: return LeaseRenewalCodec.GetListedIds(record).Length >= 0;
            case RecordKind.Proposal: return RecordBodyCodec.MapProposal(record) is not null;
            case RecordKind.Refusal: return RecordBodyCodec.ReadRefusal(record) is not null;
            case RecordKind.OriginReport: return OriginAvailabilityCodec.Read(record) is not null;
            case RecordKind.Sightings: return SightingReport.Read(record, Now.MonotonicMs).Sightings.Count > 0;
            case RecordKind.DiskCheck: return !DiskCheckCodec.Read(record).IsEmpty;
            case RecordKind.MemberList: return !MemberList.Read([record], Founder.Id).Approved.IsEmpty;
            case RecordKind.Commit: return CommitCodec.Read(record).Commit.Files > 0;
            default: return true;
        }
    }

    /// <summary>
    /// Creates a parser that wraps a body in a valid envelope, so that mutations affect only the body.
    /// </summary>
    public static Func<byte[], bool> CreateBodyParser(RecordKind kind, byte[] subject) => body => Read(new V1.Envelope
    {
        Author = ByteString.CopyFrom(Founder.PublicKey),
        Kind = (uint)kind,
        Subject = ByteString.CopyFrom(subject),
        Seq = 1,
        IssuedMs = (ulong)Now.UnixMs,
        TtlS = 20,
        Body = ByteString.CopyFrom(body),
        Signature = ByteString.CopyFrom(1),
    }.ToByteArray());
}
