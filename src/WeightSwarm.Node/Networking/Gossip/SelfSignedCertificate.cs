using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>
/// Creates the certificate that carries a node's key in mutual TLS 1.3. Its chain and names are not checked; the peer
/// checks only that the key hashes to the expected node id.
/// </summary>
internal static class SelfSignedCertificate
{
    /// <summary>
    /// Creates a client and server certificate with subject CN=node id, valid from one day ago (to allow for clock
    /// skew) for ten years. It contains the private key, so dispose of it after use.
    /// </summary>
    public static X509Certificate2 Create(NodeKey key, TimeProvider time) => key.Use(ecdsa =>
    {
        var request = new CertificateRequest($"CN={key.Id}", ecdsa, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, false, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, true));
        var uses = new OidCollection { new Oid("1.3.6.1.5.5.7.3.1"), new Oid("1.3.6.1.5.5.7.3.2") };
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(uses, critical: false));
        var now = time.GetUtcNow();
        using var made = request.CreateSelfSigned(now.AddDays(-1), now.AddYears(10));
        // Round-trip through PKCS#12 so that the certificate owns its key and outlives NodeKey. The key is never
        // written to disk.
        return X509CertificateLoader.LoadPkcs12(
            made.Export(X509ContentType.Pkcs12), null, X509KeyStorageFlags.EphemeralKeySet);
    });
}
