using System.Buffers.Binary;
using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Support;

/// <summary>The kinds of traffic a hostile peer sends.</summary>
internal enum Garbage
{
    /// <summary>Random bytes instead of a TLS handshake.</summary>
    NoHandshake,
    /// <summary>A TLS handshake, then random bytes instead of HTTP/2.</summary>
    NoHttp,
    /// <summary>Random bytes instead of a gRPC message.</summary>
    NoMessages,
    /// <summary>Correctly delimited messages that are not valid frames.</summary>
    NoFrames,
    /// <summary>A message with a declared length of 1 GiB.</summary>
    HugeLength,
    /// <summary>A message flagged as compressed.</summary>
    Compressed,
    /// <summary>A hello, then records with invalid signatures.</summary>
    ForgedRecords,
    /// <summary>A hello, then records from the future.</summary>
    FutureRecords,
    /// <summary>A hello, then an endless stream of valid pings.</summary>
    Pings,
    /// <summary>A hello, then unrequested content.</summary>
    UnrequestedContent,
    /// <summary>A hello, then ids of records that do not exist.</summary>
    FalsePromises,
}

/// <summary>Generates a hostile peer's traffic from a seed.</summary>
internal sealed class GarbageGenerator(Garbage kind, NetworkId network, int seed)
{
    private readonly Random _random = new(seed);

    /// <summary>Whether the bytes follow a TLS handshake.</summary>
    public bool IsTls => kind >= Garbage.NoHttp;

    /// <summary>Whether the bytes go into a gRPC stream.</summary>
    public bool IsGrpc => kind >= Garbage.NoMessages;

    /// <summary>Returns the first bytes of a stream.</summary>
    public byte[] CreateOpening() => kind >= Garbage.ForgedRecords ? ToGrpcMessage(new Frame
    {
        Hello = new Hello
        {
            NetworkId = ByteString.CopyFrom(network.Hash.ToArray()),
            Protocol = 1,
            KeepsCommits = true,
        },
    }.ToByteArray()) : [];

    /// <summary>Returns the next bytes of an open stream.</summary>
    public byte[] Next() => kind switch
    {
        Garbage.NoFrames => ToGrpcMessage(CreateNoise(16 * 1024)),
        Garbage.HugeLength => [0, 0x40, 0, 0, 0, .. CreateNoise(16 * 1024)],
        Garbage.Compressed => [1, 0, 0, 0x40, 0, .. CreateNoise(16 * 1024)],
        Garbage.ForgedRecords => ToGrpcMessage(new Frame { Push = CreateForgedPush(0) }.ToByteArray()),
        Garbage.FutureRecords => ToGrpcMessage(new Frame { Push = CreateForgedPush(1L << 40) }.ToByteArray()),
        Garbage.Pings =>
            ToGrpcMessage(new Frame { Ping = new Ping { Nonce = (ulong)_random.NextInt64() } }.ToByteArray()),
        Garbage.UnrequestedContent => ToGrpcMessage(new Frame
        {
            ContentPart = new ContentPart { Data = ByteString.CopyFrom(CreateNoise(60 * 1024)) },
        }.ToByteArray()),
        Garbage.FalsePromises => ToGrpcMessage(new Frame { IHave = CreateFalseIHave() }.ToByteArray()),
        _ => CreateNoise(16 * 1024),
    };

    private Push CreateForgedPush(long aheadMs)
    {
        var now = (ulong)TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        var push = new Push();
        for (var i = 0; i < 40; i++)
            push.Envelopes.Add(new Envelope
            {
                Author = ByteString.CopyFrom(CreateNoise(91)),
                Kind = 3,
                Seq = now + (ulong)aheadMs,
                IssuedMs = now + (ulong)aheadMs,
                TtlS = 30,
                Signature = ByteString.CopyFrom(CreateNoise(70)),
            }.ToByteString());
        return push;
    }

    private IHave CreateFalseIHave()
    {
        var have = new IHave();
        for (var i = 0; i < 500; i++) have.Ids.Add((ulong)_random.NextInt64());
        return have;
    }

    private byte[] CreateNoise(int bytes)
    {
        var noise = new byte[bytes];
        _random.NextBytes(noise);
        return noise;
    }

    private static byte[] ToGrpcMessage(byte[] payload)
    {
        var message = new byte[5 + payload.Length];
        BinaryPrimitives.WriteInt32BigEndian(message.AsSpan(1), payload.Length);
        payload.CopyTo(message, 5);
        return message;
    }
}
