using System.Buffers.Binary;
using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Protocol.Proofs;

/// <summary>
/// A validated request that a node prove the progress in its fetch claim. The node has reported the non-empty
/// <paramref name="Parts"/> of the slice as downloaded, and must prove one block in them, selected by the nonce.
/// </summary>
public sealed record DownloadProofChallenge(Nonce Nonce, Hash256 Model, int Slice, SliceProgressMap Parts)
{
    internal ChallengeHeader Head => new(Nonce, Model, Slice);

    /// <summary>
    /// Encodes the challenge. Older versions read it as a possession challenge for zero blocks, and do not answer.
    /// </summary>
    public V1.Challenge ToMessage() => Head.ToMessage(parts: Parts.ToArray());

    /// <summary>Decodes a challenge; null if a field is invalid or it is another kind of challenge.</summary>
    public static DownloadProofChallenge? Read(V1.Challenge message) =>
        ChallengeHeader.Read(message) is { } head && message.Leaves == 0 &&
        message.Parts.Length is >= 1 and <= SliceProgressMap.MaxBytes &&
        SliceProgressMap.FromBitmap(message.Parts.Span) is { IsEmpty: false } parts
            ? new DownloadProofChallenge(head.Nonce, head.Model, head.Slice, parts)
            : null;

    /// <summary>Returns the Merkle leaf to prove; null if <see cref="Parts"/> covers no file data.</summary>
    public MerkleLeafPosition? SelectLeaf(SliceMerkleLeafMap leafMap) =>
        ChallengeLeafSelector.SelectWithin(leafMap, Nonce, Model, Slice, Parts);
}

/// <summary>Creates and checks signed answers to a <see cref="DownloadProofChallenge"/>.</summary>
public static class DownloadProofAnswerCodec
{
    private static ReadOnlySpan<byte> Domain => "weightswarm/progress/1\0"u8;

    /// <summary>Creates a signed answer. The state <c>Held</c> requires a <paramref name="proof"/>.</summary>
    public static V1.Answer Create(
        ISigner signer, NetworkId network, DownloadProofChallenge challenge, V1.AnswerState state,
        MerkleLeafProof? proof)
    {
        var answer = ChallengeAnswerCodec.CreateUnsigned(signer, challenge.Head, state);
        if (proof is not null) answer.Proofs.Add(ChallengeAnswerCodec.ToMessage(proof));
        answer.Signature = ByteString.CopyFrom(signer.Sign(GetSignedBytes(answer, network, challenge)));
        return answer;
    }

    /// <summary>Checks an answer using only the manifest. Never throws, even on malformed input.</summary>
    public static ChallengeVerdict Check(
        V1.Answer answer, NodeId claimant, NetworkId network, ISignatureVerifier verifier,
        DownloadProofChallenge challenge, SliceMerkleLeafMap leafMap)
    {
        var signed = GetSignedBytes(answer, network, challenge);
        if (ChallengeAnswerCodec.FindFault(answer, claimant, challenge.Head, verifier, signed) is { } mismatch)
            return new ChallengeVerdict(StorageChallengeOutcome.Unknown, 0, mismatch);
        // A challenge for parts that the slice lacks proves nothing and is not the claimant's fault.
        return ChallengeAnswerCodec.Judge(
            answer, ticketMs: 0, leafMap, () => challenge.SelectLeaf(leafMap) is { } leaf ? [leaf] : null);
    }

    private static byte[] GetSignedBytes(V1.Answer answer, NetworkId network, DownloadProofChallenge challenge)
    {
        var parts = challenge.Parts.ToArray();
        var length = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(length, (uint)parts.Length);
        return ChallengeAnswerCodec.GetSignedBytes(Domain, network, challenge.Head, answer.State,
            [.. length, .. parts, .. ChallengeAnswerCodec.HashBlocks(answer.Proofs)]);
    }
}
