using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Overlay;

/// <summary>Creates realistic records for sets of any size.</summary>
internal static class SampleRecords
{
    public static Record CreateNodeRecord(NetworkId network, WideKey key, int node, ulong seq, long issuedMs)
    {
        var address = OverlayNet.GetAddress(node);
        var body = new V1.Node
        {
            DonatedBytes = 1UL << 40,
            FreeBytes = 1UL << 39,
            Operator = $"operator {node}",
            Site = $"site {node}",
            Version = "1.0",
            StartedMs = SimWorld.EpochUnixMs,
            Endpoints =
            {
                new V1.Endpoint
                {
                    Ip = ByteString.CopyFrom(address.Address.GetAddressBytes()),
                    GossipPort = (uint)address.Port,
                    TorrentPort = 7001,
                },
            },
        };
        return RecordEnvelopeCodec.Write(
            key, network, RecordKind.Node, [], body, seq, issuedMs, TimingProfile.Real.LeaseTtlMs);
    }

    /// <summary>Creates a holding for some slices of a model with 256 slices.</summary>
    public static Record CreateHolding(NetworkId network, WideKey key, int model, ulong seq, long issuedMs)
    {
        var verified = new byte[32];
        for (var at = 0; at < verified.Length; at++) verified[at] = (byte)SplitMix64.Mix(seq + (ulong)at);
        var subject = Hash256.Compute(BitConverter.GetBytes(model)).ToArray();
        var body = new V1.Holding { Verified = ByteString.CopyFrom(verified), LastScrubDay = 20_000 };
        return RecordEnvelopeCodec.Write(
            key, network, RecordKind.Holding, subject, body, seq, issuedMs, TimingProfile.Real.LeaseTtlMs);
    }

    /// <summary>Creates a claim for a half-fetched slice.</summary>
    public static Record CreateClaim(NetworkId network, WideKey key, int model, ulong seq, long issuedMs)
    {
        byte[] subject = [.. Hash256.Compute(BitConverter.GetBytes(model)).ToArray(), 0, 0, 0, (byte)model];
        var body = new V1.Claim
        {
            Score = SplitMix64.Mix(seq),
            ProgressPercent = 50,
            ClaimedMs = (ulong)issuedMs,
            Parts = ByteString.CopyFrom([.. Enumerable.Repeat((byte)0xF0, 8)]),
        };
        return RecordEnvelopeCodec.Write(
            key, network, RecordKind.Claim, subject, body, seq, issuedMs, TimingProfile.Real.BelowTarget.ClaimTtlMs);
    }

    /// <summary>Creates a monitor's observation that a node is back online.</summary>
    public static Record CreateObservation(NetworkId network, WideKey key, WideKey subject, ulong seq, long issuedMs) =>
        RecordEnvelopeCodec.Write(
            key, network, RecordKind.Observation, subject.Id.Hash.ToArray(),
            new V1.Observation { SinceMs = (ulong)issuedMs }, seq, issuedMs, TimingProfile.Real.LeaseTtlMs);

    /// <summary>Creates an audit report covering a day and a half, with the given number of passed replicas.</summary>
    public static Record CreateAuditReport(NetworkId network, WideKey key, int copies, ulong seq, long issuedMs)
    {
        var body = new V1.AuditReport();
        for (var copy = 0; copy < copies; copy++)
            body.Passes.Add(new V1.AuditPass
            {
                Copy = SplitMix64.Mix(seq + (ulong)copy),
                Slices = ByteString.CopyFrom([1]),
                Ago = (uint)(copy % 12),
            });
        return RecordEnvelopeCodec.Write(
            key, network, RecordKind.AuditReport, [], body, seq, issuedMs, TimingProfile.Real.LeaseTtlMs);
    }
}
