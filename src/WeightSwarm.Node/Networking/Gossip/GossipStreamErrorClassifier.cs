using Google.Protobuf;
using Grpc.Core;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>
/// Classifies why a stream between two nodes ended. Most causes are innocent: a broken connection, a stopped node, a
/// rejected call. Only fully received data that no correct node would send counts against a peer.
/// </summary>
internal static class GossipStreamErrorClassifier
{
    /// <summary>
    /// Prefixes of the messages with which gRPC rejects input; it has no error codes for these. Never add the messages
    /// for truncated input, which indicate a broken connection.
    /// </summary>
    private static readonly string[] _rejectionPrefixes =
    [
        "Unexpected compressed flag value in message header.",
        "Message too large",
        "Received message exceeds the maximum configured message size.",
        "Request did not include grpc-encoding value with compressed message.",
        "Request sent 'identity' grpc-encoding value with compressed message.",
        "Unsupported grpc-encoding value",
    ];

    /// <summary>Whether an exception is a normal way for a stream to end. Any other is a bug in this node.</summary>
    public static bool IsStreamEnd(Exception error) =>
        // The server side throws InvalidOperationException for a call that the peer has already ended.
        error is RpcException or OperationCanceledException or IOException or InvalidDataException
            or HttpRequestException or InvalidOperationException;

    /// <summary>Whether a read failed because the peer sent an invalid, oversized or compressed message.</summary>
    public static bool IsMalformedInput(Exception error) => error switch
    {
        InvalidProtocolBufferException => true,
        // Only a status sent by the peer has its own trailers, and that is not malformed input.
        RpcException rpc when !ReferenceEquals(rpc.Trailers, Metadata.Empty) => false,
        RpcException { Status.DebugException: { } cause } => IsMalformedInput(cause),
        RpcException rpc => IsRejection(rpc.Status.Detail),
        IOException or InvalidDataException => IsRejection(error.Message),
        _ => false,
    };

    private static bool IsRejection(string text) =>
        _rejectionPrefixes.Any(prefix => text.StartsWith(prefix, StringComparison.Ordinal));
}
