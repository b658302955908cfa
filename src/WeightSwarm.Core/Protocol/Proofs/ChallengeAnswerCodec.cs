using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Protocol.Proofs;

/// <summary>The fields common to all kinds of challenge.</summary>
internal readonly record struct ChallengeHeader(Nonce Nonce, Hash256 Model, int Slice)
{
    /// <summary>Encodes a challenge. The one argument that is given determines its kind.</summary>
    public V1.Challenge ToMessage(int leaves = 0, ReadOnlySpan<byte> parts = default) => new()
    {
        Nonce = ByteString.CopyFrom(Nonce.ToArray()),
        Model = ByteString.CopyFrom(Model.ToArray()),
        Slice = (uint)Slice,
        Leaves = (uint)leaves,
        Parts = ByteString.CopyFrom(parts),
    };

    /// <summary>Decodes a challenge's nonce, model id and slice number; null if any of them is invalid.</summary>
    public static ChallengeHeader? Read(V1.Challenge message) =>
        Nonce.TryRead(message.Nonce.Span, out var nonce) && Hash256.TryRead(message.Model.Span, out var model) &&
        message.Slice < SliceLayout.MaxSlices
            ? new ChallengeHeader(nonce, model, (int)message.Slice)
            : null;
}

/// <summary>
/// Signs and verifies the answers to challenges, in which a node proves that it stores data. The signature covers a
/// string that identifies the kind of challenge, the network id, the challenge's header, the answer's status and any
/// data specific to that kind.
/// </summary>
internal static class ChallengeAnswerCodec
{
    /// <summary>Creates an answer's common fields. The caller adds the proof and the signature.</summary>
    public static V1.Answer CreateUnsigned(ISigner signer, ChallengeHeader head, V1.AnswerState state) => new()
    {
        Nonce = ByteString.CopyFrom(head.Nonce.ToArray()),
        State = state,
        Author = ByteString.CopyFrom(signer.PublicKey),
    };

    /// <summary>Describes what is wrong with an answer's nonce, author or signature; null if all are correct.</summary>
    public static string? FindFault(
        V1.Answer answer, NodeId holder, ChallengeHeader head, ISignatureVerifier verifier, byte[] signed) =>
        !answer.Nonce.Span.SequenceEqual(head.Nonce.ToArray()) ? "the answer is for a different challenge"
        : NodeId.FromPublicKey(answer.Author.Span) != holder ? "the answer is signed by the wrong node"
        : !verifier.Verify(answer.Author.Span, signed, answer.Signature.Span) ? "the answer's signature is invalid"
        : null;

    /// <summary>
    /// Judges an authentic answer to a request for Merkle proofs. <paramref name="selectLeaves"/> is called only if
    /// the node claims to have the data, and returns null if there is nothing that it could be asked to prove.
    /// </summary>
    public static ChallengeVerdict Judge(
        V1.Answer answer, long ticketMs, SliceMerkleLeafMap leafMap,
        Func<IReadOnlyList<MerkleLeafPosition>?> selectLeaves)
    {
        if (answer.State is V1.AnswerState.NotHeld or V1.AnswerState.Trash)
            return new ChallengeVerdict(StorageChallengeOutcome.NotHeld, ticketMs, "");
        if (answer.State != V1.AnswerState.Held)
            return new ChallengeVerdict(StorageChallengeOutcome.Unknown, ticketMs, "the node is busy");
        if (selectLeaves() is not { } leaves)
            return new ChallengeVerdict(StorageChallengeOutcome.Unknown, ticketMs, "the challenge covers no file data");
        return PossessionProof.FindFault(leafMap, leaves, [.. answer.Proofs.Select(FromMessage)]) is { } fault
            ? new ChallengeVerdict(StorageChallengeOutcome.Failed, ticketMs, fault)
            : new ChallengeVerdict(StorageChallengeOutcome.Proven, ticketMs, "");
    }

    /// <summary>Returns the bytes that an answer's signature covers. Integers are little-endian.</summary>
    public static byte[] GetSignedBytes(
        ReadOnlySpan<byte> domain, NetworkId network, ChallengeHeader head, V1.AnswerState state,
        ReadOnlySpan<byte> added)
    {
        var numbers = new byte[2 * sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(numbers, (uint)head.Slice);
        BinaryPrimitives.WriteUInt32LittleEndian(numbers.AsSpan(sizeof(uint)), (uint)state);
        return [.. domain, .. network.Hash.ToArray(), .. head.Nonce.ToArray(), .. head.Model.ToArray(), .. numbers,
            .. added];
    }

    /// <summary>Returns the concatenated hashes of the proofs' data blocks, for signing.</summary>
    public static byte[] HashBlocks(IReadOnlyList<V1.LeafProof> proofs) =>
        HashListCodec.Write([.. proofs.Select(proof => Hash256.Compute(proof.Block.Span))]);

    public static V1.LeafProof ToMessage(MerkleLeafProof proof) => new()
    {
        Block = ByteString.CopyFrom(proof.Block.Span),
        Uncles = UnsafeByteOperations.UnsafeWrap(HashListCodec.Write(proof.Uncles.AsSpan())),
    };

    private static MerkleLeafProof FromMessage(V1.LeafProof proof)
    {
        // If the length is not a multiple of 32, use an uncle count that no file has, so the check fails.
        var uncles = proof.Uncles.Length % Hash256.Size == 0 ? HashListCodec.Read(proof.Uncles.Span) : new Hash256[64];
        return new MerkleLeafProof(proof.Block.Memory, ImmutableCollectionsMarshal.AsImmutableArray(uncles));
    }
}
