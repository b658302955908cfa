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

/// <summary>
/// ECDSA over P-256 with SHA-256; signatures are IEEE P1363 (r | s, 64 bytes). FIPS 186-5. Thread-safe.
/// </summary>
public sealed class EcdsaVerifier : ISignatureVerifier
{
    private const string P256 = "1.2.840.10045.3.1.7";

    // Importing a key costs several verifications, and most records come from few authors.
    private readonly ImportedKey?[] _recent = new ImportedKey?[64];

    private sealed record ImportedKey(byte[] PublicKey, ECDsa Key);

    /// <inheritdoc/>
    public bool Verify(ReadOnlySpan<byte> publicKey, ReadOnlySpan<byte> data, ReadOnlySpan<byte> signature)
    {
        if (signature.Length != 64 || publicKey.IsEmpty) return false;
        ref var slot = ref _recent[publicKey[^1] % _recent.Length];
        // The key leaves its slot while in use, so that no other thread uses or disposes it.
        var imported = Interlocked.Exchange(ref slot, null);
        try
        {
            if (imported is null || !publicKey.SequenceEqual(imported.PublicKey))
            {
                if (Import(publicKey) is not { } key) return false;
                imported?.Key.Dispose();
                imported = new ImportedKey(publicKey.ToArray(), key);
            }
            return imported.Key.VerifyData(data, signature, HashAlgorithmName.SHA256);
        }
        catch (Exception e) when (e is CryptographicException or PlatformNotSupportedException)
        {
            return false;
        }
        finally
        {
            Interlocked.Exchange(ref slot, imported)?.Key.Dispose();
        }
    }

    /// <summary>Imports a P-256 public key; null if it is on another curve or has trailing bytes.</summary>
    /// <exception cref="CryptographicException">The bytes are not a key.</exception>
    /// <exception cref="PlatformNotSupportedException">The key names an unknown curve.</exception>
    private static ECDsa? Import(ReadOnlySpan<byte> publicKey)
    {
        var (key, isValid) = (ECDsa.Create(), false);
        try
        {
            key.ImportSubjectPublicKeyInfo(publicKey, out var read);
            isValid = read == publicKey.Length && key.ExportParameters(false).Curve.Oid.Value == P256;
            return isValid ? key : null;
        }
        finally
        {
            if (!isValid) key.Dispose();
        }
    }
}
