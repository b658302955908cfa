using System.Buffers.Binary;
using Google.Protobuf;
using Grpc.Core;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Networking.Tunnels;

/// <summary>Reads and writes protobuf messages, each preceded by its length as 4 big-endian bytes.</summary>
internal static class MessageStreamExtensions
{
    /// <summary>The size limit in bytes of the messages that set up a tunnel.</summary>
    public const int MaxSetupBytes = 1024;

    public static async Task WriteMessageAsync(this Stream stream, IMessage message, CancellationToken cancellation)
    {
        var bytes = new byte[sizeof(int) + message.CalculateSize()];
        BinaryPrimitives.WriteInt32BigEndian(bytes, bytes.Length - sizeof(int));
        message.WriteTo(bytes.AsSpan(sizeof(int)));
        await stream.WriteAsync(bytes, cancellation);
    }

    /// <exception cref="IOException">The stream ended, or the message is malformed.</exception>
    /// <exception cref="InvalidDataException">The message is longer than <paramref name="maxBytes"/>.</exception>
    public static async Task<T> ReadMessageAsync<T>(
        this Stream stream, MessageParser<T> parser, CancellationToken cancellation, int maxBytes = MaxSetupBytes)
        where T : IMessage<T>
    {
        var prefix = new byte[sizeof(uint)];
        await stream.ReadExactlyAsync(prefix, cancellation);
        var length = BinaryPrimitives.ReadUInt32BigEndian(prefix);
        // This is gRPC's own message, which GossipStreamErrorClassifier counts as a violation.
        if (length > maxBytes) throw new InvalidDataException("Message too large");
        var bytes = new byte[length];
        await stream.ReadExactlyAsync(bytes, cancellation);
        return parser.ParseFrom(bytes);
    }
}

/// <summary>Reads and writes gossip frames over a tunnelled connection, through gRPC's stream interfaces.</summary>
internal sealed class TunnelFrameStream(Stream stream) : IAsyncStreamReader<Frame>, IAsyncStreamWriter<Frame>
{
    public Frame Current { get; private set; } = new();

    public WriteOptions? WriteOptions { get; set; }

    public async Task<bool> MoveNext(CancellationToken cancellationToken)
    {
        Current = await stream.ReadMessageAsync(Frame.Parser, cancellationToken, GossipLimits.FrameBytes);
        return true;
    }

    public Task WriteAsync(Frame message) => WriteAsync(message, CancellationToken.None);

    public Task WriteAsync(Frame message, CancellationToken cancellationToken) =>
        stream.WriteMessageAsync(message, cancellationToken);
}
