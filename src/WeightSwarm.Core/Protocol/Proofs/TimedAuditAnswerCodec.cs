using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Proofs;

/// <summary>
/// A validated request to hash 1 to <see cref="HashChallengeRangeSelector.MaxSpans"/> byte ranges (spans) of a model
/// slice within a time limit. The nonce selects the ranges and is hashed before them.
/// </summary>
public sealed record TimedAuditChallenge(Nonce Nonce, Hash256 Model, int Slice, int Spans)
{
    internal ChallengeHeader Head => new(Nonce, Model, Slice);

    /// <summary>
    /// Encodes the challenge. Older versions read it as a request for zero blocks, and do not answer.
    /// </summary>
    public V1.Challenge ToMessage() => Head.ToMessage(spans: Spans);

    /// <summary>Decodes a challenge; null if a field is out of range or it is another kind of challenge.</summary>
    public static TimedAuditChallenge? Read(V1.Challenge message) =>
        ChallengeHeader.Read(message) is { } head && message.Leaves == 0
        && message.Spans is >= 1 and <= HashChallengeRangeSelector.MaxSpans
            ? new TimedAuditChallenge(head.Nonce, head.Model, head.Slice, (int)message.Spans)
            : null;
}

/// <summary>The outcome of challenging a peer to hash parts of a stored model slice within a time limit.</summary>
public enum TimedAuditOutcome
{
    /// <summary>The answer was missing or inconclusive, as from a version that lacks this challenge.</summary>
    Unknown,
    /// <summary>The correct hash arrived too quickly for the peer to have downloaded the data first.</summary>
    InTime,
    /// <summary>The hash was correct, but arrived too late to have been read from the peer's own disk.</summary>
    Slow,
    /// <summary>The peer reports that it does not have the model slice.</summary>
    NotHeld,
    /// <summary>The peer's hash differs from this node's. A Merkle proof then shows whose data is wrong.</summary>
    Different,
}

/// <summary>
/// Creates and checks signed answers to a <see cref="TimedAuditChallenge"/>, in which a peer must hash parts of a slice
/// quickly enough to show that the data is on its own disk.
/// </summary>
public static class TimedAuditAnswerCodec
{
    // Read speed of an ordinary hard disk. Provers are allowed three times as long.
    private const long DiskBytesPerSecond = 150_000_000;
    private const int Allowance = 3, RoundTripMs = 1000;

    private static ReadOnlySpan<byte> Domain => "weightswarm/timed/1\0"u8;

    /// <summary>Returns the time allowed for hashing this many bytes, including the network round trip.</summary>
    public static long GetTimeLimitMs(long bytes) => RoundTripMs + Allowance * 1000 * bytes / DiskBytesPerSecond;

    /// <summary>
    /// Creates a signed answer. For the state <c>Held</c>, <paramref name="hash"/> must be the SHA-256 of the nonce and
    /// the requested byte ranges.
    /// </summary>
    public static V1.Answer Create(
        ISigner signer, NetworkId network, TimedAuditChallenge challenge, V1.AnswerState state, Hash256? hash)
    {
        var answer = ChallengeAnswerCodec.CreateUnsigned(signer, challenge.Head, state);
        answer.Hash = hash is { } value ? ByteString.CopyFrom(value.ToArray()) : ByteString.Empty;
        answer.Signature = ByteString.CopyFrom(signer.Sign(GetSignedBytes(answer, network, challenge)));
        return answer;
    }

    /// <summary>
    /// Compares the hash in a peer's answer with this node's own hash of the same byte ranges.
    /// <paramref name="isLate"/> means that the answer took longer than <see cref="GetTimeLimitMs"/>. Never throws,
    /// even on malformed input.
    /// </summary>
    public static TimedAuditOutcome Check(
        V1.Answer answer, NodeId holder, NetworkId network, ISignatureVerifier verifier, TimedAuditChallenge challenge,
        Hash256 expected, bool isLate)
    {
        var signed = GetSignedBytes(answer, network, challenge);
        if (ChallengeAnswerCodec.FindFault(answer, holder, challenge.Head, verifier, signed) is not null)
            return TimedAuditOutcome.Unknown;
        return answer.State switch
        {
            V1.AnswerState.NotHeld or V1.AnswerState.Trash => TimedAuditOutcome.NotHeld,
            V1.AnswerState.Held when !Hash256.TryRead(answer.Hash.Span, out var hash) || hash != expected =>
                TimedAuditOutcome.Different,
            V1.AnswerState.Held => isLate ? TimedAuditOutcome.Slow : TimedAuditOutcome.InTime,
            _ => TimedAuditOutcome.Unknown,
        };
    }

    private static byte[] GetSignedBytes(V1.Answer answer, NetworkId network, TimedAuditChallenge challenge) =>
        ChallengeAnswerCodec.GetSignedBytes(Domain, network, challenge.Head, answer.State, answer.Hash.Span);
}
