using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>Derives the node id from a peer's certificate. The TLS handshake proves that it has the key.</summary>
internal static class PeerCertificateIdentity
{
    /// <summary>Creates a policy that skips the trust store, since a self-signed certificate has no issuer.</summary>
    public static X509ChainPolicy CreateNoChainPolicy() => new()
    {
        TrustMode = X509ChainTrustMode.CustomRootTrust,
        RevocationMode = X509RevocationMode.NoCheck,
        VerificationFlags = X509VerificationFlags.AllFlags,
        DisableCertificateDownloads = true,
    };

    /// <summary>Creates TLS options that present this node's certificate and check only the server's key.</summary>
    public static SslClientAuthenticationOptions CreateClientOptions(
        X509Certificate2 certificate, Func<NodeId, bool> accept) => new()
        {
            EnabledSslProtocols = SslProtocols.Tls13,
            CertificateChainPolicy = CreateNoChainPolicy(),
            ClientCertificates = [certificate],
            LocalCertificateSelectionCallback = (_, _, _, _, _) => certificate,
            RemoteCertificateValidationCallback = (_, presented, _, _) =>
                GetNodeId(presented) is { } key && accept(key),
        };

    public static NodeId? GetNodeId(X509Certificate? presented)
    {
        if (presented is not X509Certificate2 certificate) return null;
        try
        {
            using var key = certificate.GetECDsaPublicKey();
            return key is { KeySize: 256 } ? NodeId.FromPublicKey(key.ExportSubjectPublicKeyInfo()) : null;
        }
        catch (Exception e) when (e is CryptographicException or PlatformNotSupportedException)
        {
            return null;
        }
    }
}
