using Google.Protobuf;
using Grpc.Core;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>
/// Tells why a stream between two nodes ended. Most ends are honest: a line breaks, a node stops, a call is refused.
/// Only whole bytes that no node sends are held against a peer.
/// </summary>
internal static class StreamEnd
{
    /// <summary>
    /// How gRPC's texts begin when it refuses what it has read; it has no codes for them. The texts of a message that
    /// was cut off must never be among these: then the line broke.
    /// </summary>
    private static readonly string[] _refusals =
    [
        "Unexpected compressed flag value in message header.",
        "Message too large",
        "Received message exceeds the maximum configured message size.",
        "Request did not include grpc-encoding value with compressed message.",
        "Request sent 'identity' grpc-encoding value with compressed message.",
        "Unsupported grpc-encoding value",
    ];

    /// <summary>Whether an exception of a read or a write is one of the ways in which a stream between two machines
    /// ends; anything else is a bug of this node.</summary>
    public static bool IsEnd(Exception error) =>
        // InvalidOperationException is what the server's side throws for a call that the peer has ended already.
        error is RpcException or OperationCanceledException or IOException or InvalidDataException
            or HttpRequestException or InvalidOperationException;

    /// <summary>Whether a read failed because the peer sent bytes that are no message, a message over the limit, or a
    /// compressed one.</summary>
    public static bool IsGarbage(Exception error) => error switch
    {
        InvalidProtocolBufferException => true,
        // Only a status that the peer gave itself comes with trailers of its own: its words are no garbage.
        RpcException rpc when !ReferenceEquals(rpc.Trailers, Metadata.Empty) => false,
        RpcException { Status.DebugException: { } cause } => IsGarbage(cause),
        RpcException rpc => IsRefusal(rpc.Status.Detail),
        IOException or InvalidDataException => IsRefusal(error.Message),
        _ => false,
    };

    private static bool IsRefusal(string text) =>
        _refusals.Any(refusal => text.StartsWith(refusal, StringComparison.Ordinal));
}
