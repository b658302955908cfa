using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Support.Clients;
using WeightSwarm.IntegrationTests.Torrent;
using WeightSwarm.IntegrationTests.Web;

namespace WeightSwarm.IntegrationTests.Export.Gateway;

/// <summary>
/// A closed internet without a hub or a DHT. A server whose disk is smaller than the model's largest file runs the
/// gateway and the site, behind nginx. Both holders are behind NAT, and a visitor's only way out is an HTTPS proxy.
/// </summary>
internal sealed class GatewayInternet : IAsyncDisposable
{
    public const string Host = "www.example.org", GatewayUrl = $"https://{Host}/gateway", Weights = "weights.bin";
    public const string SiteUrl = $"https://{Host}/archive/";

    private const int Server = 0, FirstHolder = 1, SecondHolder = 2, ProxySite = 3, Campus = 4;
    private const int DiskMiB = 40, WeightsMiB = 48;

    private readonly NatSites _sites = new();
    private readonly List<ExternalProgram> _programs = [];
    private int _lastSite = Campus;
    private DaemonProcess? _server;

    public static string Proxy => $"http://{NatInternet.GetPublicAddress(ProxySite)}:3128";

    public static string ManualNginxBlock => Regex.Match(
        File.ReadAllText(StockClient.GetScriptPath("../../../../docs/public-archive.md")), "```nginx\n(.*?)```",
        RegexOptions.Singleline).Groups[1].Value;

    public WorkFolder Work => _sites.Work;

    /// <summary>The original files.</summary>
    public string Model => Work.At("model");

    /// <summary>The link that <c>publish</c> printed.</summary>
    public string Link { get; private set; } = "";

    /// <summary>The folder of the model's page and torrents.</summary>
    public string ModelPage => Assert.Single(Directory.GetDirectories(Work.At("www", "archive", "models")));

    /// <summary>The prefix that runs a command as the visitor, who has only the proxy.</summary>
    public string[] Visitor =>
    [
        .. GetWrapper(Campus), "env", .. ListUnsetOptions(), $"HTTPS_PROXY={Proxy}", $"HOME={Work.At("home")}",
        $"SSL_CERT_FILE={Work.At("site.crt")}", $"CURL_CA_BUNDLE={Work.At("site.crt")}",
    ];

    public static async Task<GatewayInternet> StartAsync()
    {
        var internet = new GatewayInternet();
        try
        {
            await internet.PublishAsync(await internet.PreserveAsync());
            await internet.AddCampusAsync();
            return internet;
        }
        catch
        {
            await internet.DisposeAsync();
            throw;
        }
    }

    public async Task<RunResult> VisitAsync(params string[] command) =>
        (await RunResult.RunAsync(Visitor[0], [.. Visitor[1..], .. command])).Succeeded();

    // The tester's own settings for hf could hide a fault.
    private static IEnumerable<string> ListUnsetOptions() => Environment.GetEnvironmentVariables().Keys.Cast<string>()
        .Where(name => name.StartsWith("HF_", StringComparison.Ordinal)).Select(name => $"--unset={name}");

    /// <summary>Has a stock client on a new machine download a published torrent, and compares the files.</summary>
    public async Task DownloadTorrentAsync(string client, string torrent)
    {
        // These clients have no DNS, and do not trust the test's certificate.
        await _server!.AskAsync(
            "publish", Work.At("www", "archive"), "--gateway", $"http://{NatInternet.GetPublicAddress(Server)}:6895");
        var site = ++_lastSite;
        await _sites.Internet.AddHomeAsync(site);
        // The web seed is the only source that it can reach.
        await _sites.Internet.RunAsync(
            NatInternet.GetRouter(site),
            "nft 'add chain ip home wall { type filter hook forward priority 0; policy drop; }; " +
            "add rule ip home wall tcp dport 6895 accept; add rule ip home wall tcp sport 6895 accept'");
        await using var download = new StockDownload(GetWrapper(site), Work.At(client), dht: null);
        await download.StartAsync(client, Path.Combine(ModelPage, torrent));
        await download.WaitForFilesAsync(Model);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var program in _programs) await program.DisposeAsync();
        await RunResult.RunAsync("umount", ["--lazy", Work.At("n0")]);
        await _sites.DisposeAsync();
    }

    private string[] GetWrapper(int site) => _sites.Internet.GetDefaultDaemon(NatInternet.GetHost(site)).Wrapper;

    private async Task<DaemonProcess> PreserveAsync()
    {
        var state = Directory.CreateDirectory(Work.At("n0")).FullName;
        (await RunResult.RunAsync("mount", ["-t", "tmpfs", "-o", $"size={DiskMiB}m,mode=700", "none", state]))
            .Succeeded();
        var server = await _sites.StartAsync(
            await _sites.Internet.AddServerAsync(Server), "--gateway-port", "6895", "--relay-rate", "unlimited");
        var first = await _sites.StartAsync(await _sites.Internet.AddHomeAsync(FirstHolder, symmetric: true));
        var second = await _sites.StartAsync(await _sites.Internet.AddHomeAsync(SecondHolder, symmetric: true));
        var invite = await NatSites.CreateNetworkAsync(server);
        await NatSites.JoinAsync(first, invite);
        await NatSites.JoinAsync(second, invite);
        ModelFolder.Write(Model, Weights, WeightsMiB * ModelFolder.MiB + 12_345, seed: 1);
        ModelFolder.Write(Model, "notes/read me.txt", 90, seed: 2);
        ModelFolder.Write(Model, "notes/same size.txt", 90, seed: 3);
        await _sites.UntilAsync(
            async () => (await server.RunAsync("network", "curator", "add", first.Id)).ExitCode == 0, "a curator");
        await first.WaitUntilCuratorAsync();
        await first.AskAsync("add", Model, "--name", NatSites.Model, "--licence", "MIT");
        await _sites.DonateAsync(second);
        await _sites.UntilAsync(async () => (await server.RunAsync("show", NatSites.Model)).ExitCode == 0, "the model");
        await _sites.WaitForCopiesAsync(server, 2);
        return server;
    }

    private async Task PublishAsync(DaemonProcess server)
    {
        _server = server;
        var published = await server.AskAsync(
            "publish", Work.At("www", "archive"), "--url", SiteUrl, "--gateway", GatewayUrl);
        Link = published.GetProperty("link").GetString()!;
        await WriteCertificateAsync();
        _programs.Add(await Nginx.StartAsync(Work.At("nginx"), $$"""
            server {
                listen 443 ssl; ssl_certificate {{Work.At("site.crt")}}; ssl_certificate_key {{Work.At("site.key")}};
                root {{Work.At("www")}};
                {{ManualNginxBlock}}
            }
            """, GetWrapper(Server)));
    }

    private async Task AddCampusAsync()
    {
        await _sites.Internet.AddServerAsync(ProxySite);
        await _sites.Internet.AddHomeAsync(Campus);
        await _sites.Internet.RunAsync(
            NatInternet.GetRouter(Campus),
            "nft 'add chain ip home wall { type filter hook forward priority 0; policy drop; }; " +
            "add rule ip home wall tcp dport 3128 accept; add rule ip home wall tcp sport 3128 accept'");
        var wrapper = GetWrapper(ProxySite);
        var script = StockClient.GetScriptPath("../../Export/Gateway/connect_proxy.py");
        _programs.Add(ExternalProgram.Start(
            wrapper[0], [.. wrapper[1..], "/usr/bin/python3", script, Host, NatInternet.GetPublicAddress(Server)]));
        await _programs[^1].WaitForLineAsync("ready");
        Directory.CreateDirectory(Work.At("home"));
    }

    private async Task WriteCertificateAsync()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (request, names) = (
            new CertificateRequest($"CN={Host}", key, HashAlgorithmName.SHA256), new SubjectAlternativeNameBuilder());
        names.AddDnsName(Host);
        request.CertificateExtensions.Add(names.Build());
        var now = DateTimeOffset.UtcNow;
        using var certificate = request.CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        await File.WriteAllTextAsync(Work.At("site.crt"), certificate.ExportCertificatePem());
        await File.WriteAllTextAsync(Work.At("site.key"), key.ExportPkcs8PrivateKeyPem());
    }
}
