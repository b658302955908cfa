using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>Applies the system's verdict on a server's TLS certificate, and explains a rejection.</summary>
internal static class TlsCertificateCheck
{
    private const int MaxNameLength = 80;

    /// <summary>A <see cref="RemoteCertificateValidationCallback"/> that throws instead of returning false.</summary>
    /// <exception cref="ConnectionSetupException">The certificate is not valid for the server.</exception>
    public static bool Validate(
        object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors) =>
        errors == SslPolicyErrors.None || Reject(sender as SslStream, certificate, chain);

    private static bool Reject(SslStream? stream, X509Certificate? certificate, X509Chain? chain) =>
        throw new ConnectionSetupException(Describe(stream?.TargetHostName ?? "the server", certificate, chain));

    private static string Describe(string host, X509Certificate? certificate, X509Chain? chain) =>
        certificate is not X509Certificate2 shown ? $"{host} sent no TLS certificate; check the URL"
            : $"the TLS certificate of {host} ('{GetName(shown, forIssuer: false)}', issued by " +
                $"'{GetName(shown, forIssuer: true)}') {Explain(chain?.ChainStatus ?? [])}";

    private static string Explain(X509ChainStatus[] problems)
    {
        if (problems.Length == 0)
            return "is for another host: check the URL, and whether a Wi-Fi sign-in page intercepts requests";
        if (Array.TrueForAll(problems, problem => problem.Status == X509ChainStatusFlags.NotTimeValid))
            return "has expired or is not valid yet: check this machine's clock, or ask the server's operator to " +
                "renew it";
        if (ContainerEnvironment.IsCurrent)
            return "is not trusted by this container. If the issuer is your company, mount its CA certificate into " +
                "the container, and set SSL_CERT_FILE to that file";
        return "is not trusted by this machine. If the issuer is your company, copy its CA certificate to " +
            "/usr/local/share/ca-certificates/company.crt, run `sudo update-ca-certificates` and restart the " +
            "daemon, or start the daemon with SSL_CERT_FILE set to that file";
    }

    // The server chose this text, and it ends up in the log.
    private static string GetName(X509Certificate2 certificate, bool forIssuer) => string.Concat(
        certificate.GetNameInfo(X509NameType.SimpleName, forIssuer).Where(c => !char.IsControl(c)).Take(MaxNameLength));
}
