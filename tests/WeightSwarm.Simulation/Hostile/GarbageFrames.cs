using Google.Protobuf;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Simulation.World;
using WeightSwarm.V1;
using RecordKind = WeightSwarm.Core.Protocol.Records.RecordKind;

namespace WeightSwarm.Simulation.Hostile;

/// <summary>
/// Generates well-formed but worthless frames of the kinds that a core validates itself. Deterministic per seed.
/// </summary>
internal sealed class GarbageFrames(SimWorld world, ulong seed)
{
    private const int RecordsPerPush = 40, IdsPerAnnouncement = 500;

    private readonly SplitMix64 _random = new(seed);

    /// <summary>One generator for each kind.</summary>
    public IReadOnlyList<Func<Frame>> All =>
        [CreateForged, CreateFutureDated, CreateFalseAnnouncement, CreatePing];

    /// <summary>Creates a push of records with invalid signatures.</summary>
    public Frame CreateForged() => CreatePush(0);

    private Frame CreateFutureDated() => CreatePush(1L << 40);

    private Frame CreatePing() => new() { Ping = new Ping { Nonce = _random.Next() } };

    private Frame CreateFalseAnnouncement()
    {
        var have = new IHave();
        for (var i = 0; i < IdsPerAnnouncement; i++) have.Ids.Add(_random.Next());
        return new Frame { IHave = have };
    }

    private Frame CreatePush(long aheadMs)
    {
        var now = (ulong)(SimWorld.EpochUnixMs + world.NowMs + aheadMs);
        var push = new Push();
        for (var i = 0; i < RecordsPerPush; i++)
            push.Envelopes.Add(new Envelope
            {
                Author = NextRandomBytes(91),
                Kind = (uint)RecordKind.Holding,
                Seq = now,
                IssuedMs = now,
                TtlS = 30,
                Signature = NextRandomBytes(70),
            }.ToByteString());
        return new Frame { Push = push };
    }

    private ByteString NextRandomBytes(int bytes)
    {
        var noise = new byte[bytes];
        _random.Fill(noise);
        return ByteString.CopyFrom(noise);
    }
}
