using System.Security.Cryptography;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Common.Identity;

public sealed class EcdsaVerifierTests
{
    private readonly EcdsaVerifier _verifier = new();

    [Fact]
    public void DamagedKey_IsRejectedWithoutThrowing()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (publicKey, signature) = (key.ExportSubjectPublicKeyInfo(), key.SignData([1], HashAlgorithmName.SHA256));

        for (var at = 0; at < publicKey.Length; at++)
        {
            publicKey[at] ^= 0x10;
            Assert.False(new EcdsaVerifier().Verify(publicKey, [1], signature), Convert.ToHexString(publicKey));
            publicKey[at] ^= 0x10;
        }
    }

    [Fact]
    public void Verify_AcceptsOnlyValidSignature()
    {
        using var key = new EcdsaKey();
        var signature = key.Sign("data"u8);
        Assert.Equal(64, signature.Length);
        Assert.True(_verifier.Verify(key.PublicKey, "data"u8, signature));
        Assert.False(_verifier.Verify(key.PublicKey, "date"u8, signature));
        Assert.False(_verifier.Verify(key.PublicKey, "data"u8, signature.AsSpan(1)));
        Assert.False(_verifier.Verify(key.PublicKey, "data"u8, new byte[64]));
        Assert.False(_verifier.Verify([.. key.PublicKey, 0], "data"u8, signature));
        Assert.False(_verifier.Verify([1, 2, 3], "data"u8, signature));
    }

    [Fact]
    public void Verify_MoreKeysThanItKeeps_FromManyThreads_NeverUsesTheWrongKey()
    {
        var signed = Enumerable.Range(0, 100).Select(_ =>
        {
            using var key = new EcdsaKey();
            return (key.PublicKey, Signature: key.Sign("data"u8));
        }).ToList();
        Parallel.For(0, 3 * signed.Count, new() { MaxDegreeOfParallelism = 8 }, round =>
        {
            var (own, other) = (signed[round % signed.Count], signed[(round + 1) % signed.Count]);
            Assert.True(_verifier.Verify(own.PublicKey, "data"u8, own.Signature));
            Assert.False(_verifier.Verify(other.PublicKey, "data"u8, own.Signature));
        });
    }

    [Fact]
    public void Verify_KeyOnAnotherCurve_ReturnsFalse()
    {
        using var key = new EcdsaKey(ECCurve.NamedCurves.brainpoolP256r1);
        Assert.False(_verifier.Verify(key.PublicKey, "data"u8, key.Sign("data"u8)));
    }

    [Fact]
    public void NodeId_AsText_RoundTrips()
    {
        var id = NodeId.FromPublicKey("key"u8);
        Assert.Equal(52, id.ToString().Length);
        Assert.True(NodeId.TryParse(id.ToString(), out var parsed));
        Assert.Equal(id, parsed);
        Assert.False(NodeId.TryParse(id.ToString()[1..], out _));
        Assert.Equal(Hash256.Compute("key"u8), id.Hash);
        Assert.StartsWith(id.ShortId, id.ToString(), StringComparison.Ordinal);
    }
}
