using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using WeightSwarm.Core.Content.Torrents;

namespace WeightSwarm.Node.Networking.Streaming;

/// <summary>The BitTorrent messages that a peer needs only to download (BEP 3 and BEP 6).</summary>
internal enum PeerMessageKind { Unchoke = 1, Interested = 2, Request = 6, Block = 7, Cancel = 8, Reject = 16 }

/// <summary>A 16 KiB block of a piece; the last of a file may be shorter.</summary>
internal readonly record struct BlockId(int Piece, int Offset);

/// <summary>A received message. <c>Data</c> is valid until the next read, and empty unless it is a block.</summary>
internal readonly record struct PeerMessage(PeerMessageKind Kind, BlockId Block, ReadOnlyMemory<byte> Data);

/// <summary>Reads and writes the BitTorrent peer protocol on a stream from an untrusted peer.</summary>
internal sealed class PeerWire(Stream stream)
{
    public const int BlockBytes = PieceLength.LeafBytes;

    private const int HandshakeBytes = 68, InfoHashOffset = 28, InfoHashBytes = 20, BlockHeaderBytes = 9;

    // The longest message is the bitfield.
    private const int MaxMessageBytes = 1 + Metainfo.MaxPieces / 8;

    private readonly byte[] _buffer = new byte[MaxMessageBytes];

    // The fast extension makes the peer reject a request that it would otherwise drop silently.
    private static ReadOnlySpan<byte> Greeting => "\u0013BitTorrent protocol\0\0\0\0\0\0\0\u0004"u8;

    /// <summary>Writes a request for a block, or its cancellation.</summary>
    public static void Write(IBufferWriter<byte> output, PeerMessageKind kind, BlockId block, int bytes)
    {
        var message = output.GetSpan(17);
        BinaryPrimitives.WriteInt32BigEndian(message, 13);
        message[4] = (byte)kind;
        BinaryPrimitives.WriteInt32BigEndian(message[5..], block.Piece);
        BinaryPrimitives.WriteInt32BigEndian(message[9..], block.Offset);
        BinaryPrimitives.WriteInt32BigEndian(message[13..], bytes);
        output.Advance(17);
    }

    /// <summary>Exchanges handshakes, and returns once the peer accepts requests.</summary>
    /// <exception cref="IOException">The peer closed the connection.</exception>
    /// <exception cref="InvalidDataException">The peer broke the protocol.</exception>
    public async Task StartAsync(Metainfo metainfo, CancellationToken cancellation)
    {
        var infoHash = metainfo.IsHybrid ? [.. metainfo.InfoHashV1] : metainfo.InfoHashV2.ToArray()[..InfoHashBytes];
        byte[] handshake = [.. Greeting, .. infoHash, .. "-WSGATE-"u8, .. RandomNumberGenerator.GetBytes(12)];
        await stream.WriteAsync(handshake, cancellation);
        await stream.ReadExactlyAsync(_buffer.AsMemory(0, HandshakeBytes), cancellation);
        if (!_buffer.AsSpan(InfoHashOffset, InfoHashBytes).SequenceEqual(infoHash))
            throw new InvalidDataException("the peer answered for another torrent");
        await stream.WriteAsync(new byte[] { 0, 0, 0, 1, (byte)PeerMessageKind.Interested }, cancellation);
        PeerMessage message;
        do message = await ReadAsync(cancellation);
        while (message.Kind != PeerMessageKind.Unchoke);
    }

    /// <summary>Returns the next message other than a keep-alive.</summary>
    /// <exception cref="IOException">The peer closed the connection.</exception>
    /// <exception cref="InvalidDataException">The message has an impossible length.</exception>
    public async ValueTask<PeerMessage> ReadAsync(CancellationToken cancellation)
    {
        var length = 0;
        while (length == 0)
        {
            await stream.ReadExactlyAsync(_buffer.AsMemory(0, sizeof(int)), cancellation);
            length = BinaryPrimitives.ReadInt32BigEndian(_buffer);
        }
        if (length is < 0 or > MaxMessageBytes) throw new InvalidDataException($"a message has {length} bytes");
        await stream.ReadExactlyAsync(_buffer.AsMemory(0, length), cancellation);
        var kind = (PeerMessageKind)_buffer[0];
        if (kind is not (PeerMessageKind.Block or PeerMessageKind.Reject))
            return new PeerMessage(kind, default, default);
        if (length < BlockHeaderBytes) throw new InvalidDataException($"a block message has {length} bytes");
        var block = new BlockId(
            BinaryPrimitives.ReadInt32BigEndian(_buffer.AsSpan(1)),
            BinaryPrimitives.ReadInt32BigEndian(_buffer.AsSpan(5)));
        return new PeerMessage(
            kind, block, kind == PeerMessageKind.Block ? _buffer.AsMemory(BlockHeaderBytes..length) : default);
    }
}
