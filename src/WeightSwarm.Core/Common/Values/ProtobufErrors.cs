using Google.Protobuf;

namespace WeightSwarm.Core.Common.Values;

/// <summary>Classifies the exceptions that Google.Protobuf throws for malformed input.</summary>
public static class ProtobufErrors
{
    /// <summary>
    /// Whether a parser exception was caused by the input. A length near 2^31 in a nested message makes the parser
    /// index outside its buffer and throw as if the caller had a bug (protobuf issues 5513 and 26856). Anyone can send
    /// those eight bytes, so they must not crash the daemon.
    /// </summary>
    public static bool IsMalformed(Exception e) =>
        e is InvalidProtocolBufferException or IndexOutOfRangeException or ArgumentException;
}
