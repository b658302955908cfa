using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Torrent;
using WeightSwarm.Tests.Repository;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>The remote dashboard with real nginx and Prometheus, configured from the manual's own examples.</summary>
public sealed class ReverseProxyTests
{
    private const string Site = "swarm.example.org";

    [Fact]
    public async Task TrustedProxy_GivesSecureSessions_AndCannotReachThePortWithoutALogin()
    {
        await using var node = await RemoteDashboard.StartAsync($"url = 'https://{Site}'\nproxies = ['127.0.0.1']");
        using var certificate = await CreateCertificateAsync(node.Folder);
        var (port, local) = (ExternalProgram.FindFreePort(), $"http://127.0.0.1:{node.Daemon.HttpPort}");
        await using var nginx = await StartNginxAsync(node, port, $$"""
            location /bare/ { proxy_pass {{local}}/; }
            location /usual/ {
                proxy_pass {{local}}/; proxy_http_version 1.1; proxy_set_header X-Forwarded-For $remote_addr;
            }
            """);
        using var user = new WebUser($"https://{Site}:{port}", "127.0.0.7", certificate);
        user.Headers["X-Forwarded-For"] = "127.0.0.1";
        await WaitForAsync(user, "/", "Sign in");

        Assert.Equal(401, (await user.GetAsync("/metrics")).Status);
        foreach (var path in new[] { "/bare/", "/bare/metrics", "/usual/", "/usual/api/models" })
            Assert.Contains("no requests from a proxy", (await user.GetAsync(path)).Body, StringComparison.Ordinal);
        Assert.Contains("; secure;", (await user.SignInAsync()).SetCookie, StringComparison.Ordinal);
        await node.Daemon.WaitForLogAsync("Dashboard sign-in from 127.0.0.7");
        Assert.Equal(303, (await user.PostAsync("/do/pause")).Status);
        Assert.True(await node.IsPausedAsync());

        // The same headers count for nothing from another address.
        using var direct = new WebUser(node.Url, "127.0.0.8")
        {
            Headers = { ["X-Forwarded-For"] = "10.0.0.1", ["X-Forwarded-Proto"] = "https" },
        };
        Assert.Contains("; samesite", (await direct.SignInAsync()).SetCookie, StringComparison.Ordinal);
        await node.Daemon.WaitForLogAsync("Dashboard sign-in from 127.0.0.8");
    }

    [Fact]
    public async Task UntrustedProxy_SignsInOnlyWithThePagesOwnForm()
    {
        await using var node = await RemoteDashboard.StartAsync($"hosts = ['{Site}']");
        using var certificate = await CreateCertificateAsync(node.Folder);
        var port = ExternalProgram.FindFreePort();
        await using var nginx = await StartNginxAsync(node, port, "");
        using var user = new WebUser($"https://{Site}:{port}", "127.0.0.7", certificate);
        await WaitForAsync(user, "/", "Sign in");

        var reply = await user.SignInAsync();
        Assert.Equal((403, ""), (reply.Status, reply.SetCookie));
        Assert.Matches(@"(?s)dashboard\.proxies.*came from 127\.0\.0\.1", reply.Body);

        var action = Regex.Match(reply.Body, "action=\"([^\"]+)").Groups[1].Value;
        reply = await user.PostAsync(action, ("password", RemoteDashboard.Password));
        Assert.Contains("; secure;", reply.SetCookie, StringComparison.Ordinal);
        Assert.Equal(303, (await user.PostAsync("/do/pause")).Status);
        user.Headers["Origin"] = $"https://{Site}:1";
        Assert.Equal(403, (await user.PostAsync("/do/resume")).Status);
    }

    [Fact]
    [Trait("takes", "long")]
    public async Task Prometheus_ScrapesWithTheToken()
    {
        await using var node = await RemoteDashboard.StartAsync();
        var token = await CommandLineUnderTest.RunAsync(["--state", node.Daemon.State, "dashboard", "token"]);
        await File.WriteAllTextAsync(node.Folder.At("weightswarm.token"), token.Succeeded().Output);
        await File.WriteAllTextAsync(node.Folder.At("prometheus.yml"), "global: {scrape_interval: 1s}\n"
            + ReadExample("yaml", ("/etc/prometheus", node.Folder.At()), ("nas.local:6894", $"127.0.0.1:{node.Port}")));
        var address = $"127.0.0.1:{ExternalProgram.FindFreePort()}";
        await using var prometheus = ExternalProgram.Start(
            "prometheus", $"--config.file={node.Folder.At("prometheus.yml")}",
            $"--storage.tsdb.path={node.Folder.At("data")}", $"--web.listen-address={address}");
        using var user = new WebUser($"http://{address}");
        await WaitForAsync(user, "/api/v1/query?query=weightswarm_build_info", "\"job\":\"weightswarm\"");
    }

    private static string ReadExample(string language, params (string From, string To)[] changes) => changes.Aggregate(
        Regex.Match(RepositoryFiles.Text("docs/monitoring.md"), $"(?s)```{language}\n(.*?)```").Result("$1"),
        (text, change) =>
        {
            Assert.Contains(change.From, text, StringComparison.Ordinal);
            return text.Replace(change.From, change.To, StringComparison.Ordinal);
        });

    private static async Task<X509Certificate2> CreateCertificateAsync(WorkFolder folder)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var certificate = new CertificateRequest($"CN={Site}", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        await File.WriteAllLinesAsync(
            folder.At("site.pem"), [certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem()]);
        return certificate;
    }

    private static Task<ExternalProgram> StartNginxAsync(RemoteDashboard node, int port, string locations) =>
        Nginx.StartAsync(node.Folder.At(), $$"""
            server {
                listen 127.0.0.1:{{port}} ssl; ssl_certificate site.pem; ssl_certificate_key site.pem;
                {{ReadExample("nginx", ("http://127.0.0.1:6894", node.Url))}}
                {{locations}}
            }
            """);

    private static async Task WaitForAsync(WebUser user, string path, string text)
    {
        var seen = "";
        await Eventually.True(
            async () =>
            {
                try
                {
                    seen = (await user.GetAsync(path)).Body;
                }
                catch (HttpRequestException e)
                {
                    seen = e.Message;
                }
                return seen.Contains(text, StringComparison.Ordinal);
            },
            TimeSpan.FromSeconds(90), () => $"no '{text}' in: {seen}");
    }
}
