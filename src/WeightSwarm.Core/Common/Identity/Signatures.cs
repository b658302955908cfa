using System.Security.Cryptography;

namespace WeightSwarm.Core.Common.Identity;

/// <summary>A signing key: ECDSA P-256 in the daemon, a cheap substitute in the simulator.</summary>
public interface ISigner
{
    /// <summary>The public key as a DER SubjectPublicKeyInfo.</summary>
    byte[] PublicKey { get; }

    /// <summary>Signs data for the <see cref="ISignatureVerifier"/> of the same scheme.</summary>
    byte[] Sign(ReadOnlySpan<byte> data);
}

/// <summary>Verifies signatures of one scheme. Implementations must be pure functions.</summary>
public interface ISignatureVerifier
{
    /// <summary>Returns false if the signature is wrong or the key is invalid.</summary>
    bool Verify(ReadOnlySpan<byte> publicKey, ReadOnlySpan<byte> data, ReadOnlySpan<byte> signature);
}

/// <summary>ECDSA over P-256 with SHA-256; signatures are IEEE P1363 (r | s, 64 bytes). FIPS 186-5.</summary>
public sealed class EcdsaVerifier : ISignatureVerifier
{
    private const string P256 = "1.2.840.10045.3.1.7";

    /// <inheritdoc/>
    public bool Verify(ReadOnlySpan<byte> publicKey, ReadOnlySpan<byte> data, ReadOnlySpan<byte> signature)
    {
        if (signature.Length != 64) return false;
        try
        {
            using var key = ECDsa.Create();
            key.ImportSubjectPublicKeyInfo(publicKey, out var read);
            if (read != publicKey.Length || key.ExportParameters(false).Curve.Oid.Value != P256) return false;
            return key.VerifyData(data, signature, HashAlgorithmName.SHA256);
        }
        catch (CryptographicException)
        {
            return false;
        }
    }
}
