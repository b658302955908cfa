using System.Buffers.Binary;
using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Protocol.Proofs;

/// <summary>
/// A validated request that a node prove it stores a model slice. The nonce selects the blocks (Merkle leaves) to
/// prove, from 1 to <see cref="ChallengeLeafSelector.MaxLeaves"/> of them.
/// </summary>
public sealed record PossessionChallenge(Nonce Nonce, Hash256 Model, int Slice, int Leaves)
{
    internal ChallengeHeader Head => new(Nonce, Model, Slice);

    /// <summary>Encodes the challenge.</summary>
    public V1.Challenge ToMessage() => Head.ToMessage(leaves: Leaves);

    /// <summary>Decodes a challenge; null if a field is invalid.</summary>
    public static PossessionChallenge? Read(V1.Challenge message) =>
        ChallengeHeader.Read(message) is { } head
        && message.Leaves is >= 1 and <= ChallengeLeafSelector.MaxLeaves
            ? new PossessionChallenge(head.Nonce, head.Model, head.Slice, (int)message.Leaves)
            : null;
}

/// <summary>
/// The result of checking a node's answer to a challenge. <c>TicketMs</c> is when that node announced that it intends
/// to delete the model slice, or 0 if it has not. <c>Fault</c> is empty if there is none.
/// </summary>
public sealed record ChallengeVerdict(StorageChallengeOutcome Outcome, long TicketMs, string Fault);

/// <summary>Creates and checks signed answers to possession challenges.</summary>
public static class PossessionChallengeAnswer
{
    private static ReadOnlySpan<byte> Domain => "weightswarm/answer/1\0"u8;

    /// <summary>Creates a signed answer. For <paramref name="ticketMs"/>, see <see cref="ChallengeVerdict"/>.</summary>
    public static V1.Answer Create(
        ISigner signer, NetworkId network, PossessionChallenge challenge, V1.AnswerState state,
        IReadOnlyList<MerkleLeafProof> proofs, long ticketMs)
    {
        var answer = ChallengeAnswerCodec.CreateUnsigned(signer, challenge.Head, state);
        answer.TicketMs = (ulong)ticketMs;
        answer.Proofs.AddRange(proofs.Select(ChallengeAnswerCodec.ToMessage));
        answer.Signature = ByteString.CopyFrom(signer.Sign(GetSignedBytes(answer, network, challenge)));
        return answer;
    }

    /// <summary>Checks a node's answer using only the manifest. Never throws, even on malformed input.</summary>
    public static ChallengeVerdict Check(
        V1.Answer answer, NodeId holder, NetworkId network, ISignatureVerifier verifier, PossessionChallenge challenge,
        SliceMerkleLeafMap leafMap)
    {
        var signed = GetSignedBytes(answer, network, challenge);
        if (ChallengeAnswerCodec.FindFault(answer, holder, challenge.Head, verifier, signed) is { } mismatch)
            return new ChallengeVerdict(StorageChallengeOutcome.Unknown, 0, mismatch);
        var ticket = (long)Math.Min(answer.TicketMs, 1UL << 53);
        return ChallengeAnswerCodec.Judge(answer, ticket, leafMap, () => ChallengeLeafSelector.Select(
            leafMap, challenge.Nonce, challenge.Model, challenge.Slice, challenge.Leaves));
    }

    private static byte[] GetSignedBytes(V1.Answer answer, NetworkId network, PossessionChallenge challenge)
    {
        var ticket = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(ticket, answer.TicketMs);
        return ChallengeAnswerCodec.GetSignedBytes(
            Domain, network, challenge.Head, answer.State,
            [.. ticket, .. ChallengeAnswerCodec.HashBlocks(answer.Proofs)]);
    }
}
