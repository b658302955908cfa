using System.Security.Cryptography;
using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Tests.Core.Protocol.Records;

/// <summary>A real ECDSA key, for tests of signatures.</summary>
internal sealed class EcdsaKey(ECCurve? curve = null) : ISigner, IDisposable
{
    private readonly ECDsa _key = ECDsa.Create(curve ?? ECCurve.NamedCurves.nistP256);

    public byte[] PublicKey => _key.ExportSubjectPublicKeyInfo();

    public NodeId Id => NodeId.FromPublicKey(PublicKey);

    public byte[] Sign(ReadOnlySpan<byte> data) => _key.SignData(data, HashAlgorithmName.SHA256);

    public void Dispose() => _key.Dispose();
}
