using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Support.Clients;
using WeightSwarm.IntegrationTests.Torrent;
using WeightSwarm.IntegrationTests.Web;
using WeightSwarm.Node.Networking.Finding;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Anywhere;

/// <summary>
/// A closed internet with a DHT of stock nodes, a hub, and nodes that each have a network of their own, with the
/// default timers. Packets to 47.0.0.0/8 and 10.0.0.0/8 are dropped.
/// </summary>
internal sealed class LoneNodes : IAsyncDisposable
{
    private const int Services = 0, DhtNodes = 12;
    private const string Bootstrap = "46.1.1.1";

    private static readonly TimeSpan _timeout = TimeSpan.FromMinutes(4);

    private readonly Stack<IAsyncDisposable> _running = [];
    private ExternalProgram _dht = null!;

    // A token is never sent over plain HTTP.
    public static string HubUrl => $"https://{NatInternet.GetPublicAddress(Services)}";

    public WorkFolder Work { get; } = new();

    public NatInternet Internet { get; } = new();

    public HubUnderTest Hub { get; private set; } = null!;

    private string Certificate => Work.At("hub.pem");

    public static string GetKey(string name) => Convert.ToHexStringLower(FinderProtocol.GetDhtKey(name));

    public async Task StartAsync()
    {
        var wrapper = (await Internet.AddServerAsync(Services)).Wrapper;
        // A lookup asks only one node of each subnet.
        string[] addresses = [.. Enumerable.Range(1, DhtNodes).Select(subnet => $"46.{subnet}.1.1")];
        await Internet.RunAsync(NatInternet.GetHost(Services), $"""
            for address in {string.Join(' ', addresses)}; do ip addr add $address/8 dev wan; done
            ip route add local 47.0.0.0/8 dev wan; ip route add local 10.0.0.0/8 dev wan
            """);
        await Internet.RunAsync(NatInternet.Backbone, $$"""
            ip route add 46.0.0.0/8 via {{NatInternet.GetPublicAddress(Services)}}
            ip route add blackhole 47.0.0.0/8; ip route add blackhole 10.0.0.0/8
            """);
        string[] crowd = ["/usr/bin/python3", StockClient.GetScriptPath("dht_crowd.py"), .. addresses];
        _running.Push(_dht = ExternalProgram.Start(wrapper[0], [.. wrapper[1..], .. crowd]));
        _running.Push(Hub = await HubUnderTest.StartAsync());
        _running.Push(await Nginx.StartAsync(Work.At("bridge"), $$"""
            server {
                listen unix:{{Work.At("hub.sock")}};
                location / { proxy_pass {{Hub.Url}}; proxy_redirect ~^http://[^/]+(/.*)$ {{HubUrl}}$1; }
            }
            """));
        await Internet.RunAsync(NatInternet.Backbone, $"""
            openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=hub \
              -addext subjectAltName=IP:{new Uri(HubUrl).Host} -keyout {Work.At("hub.key")} -out {Certificate}
            """);
        _running.Push(await Nginx.StartAsync(Work.At("front"), $$"""
            server {
                listen 443 ssl; ssl_certificate {{Certificate}}; ssl_certificate_key {{Work.At("hub.key")}};
                location / { proxy_pass http://unix:{{Work.At("hub.sock")}}; }
            }
            """, wrapper));
        await _dht.WaitForLineAsync("ready");
    }

    /// <summary>Starts a node with open ports at a site from 1, and creates its network with the options.</summary>
    public async Task<DaemonProcess> AddNodeAsync(int site, params string[] options)
    {
        var node = await StartNodeAsync(site, await Internet.AddServerAsync(site));
        await node.AskAsync(["network", "create", $"home{site}", .. options]);
        await node.AskAsync("donate", "1GB");
        return node;
    }

    /// <summary>Starts a node without a network on a site's machine.</summary>
    public async Task<DaemonProcess> StartNodeAsync(int site, DaemonStart machine)
    {
        var node = await DaemonProcess.StartAsync(Work.At($"n{site}"), Configure(site, machine));
        _running.Push(node);
        return node;
    }

    /// <summary>Starts a stopped node at a new site with open ports.</summary>
    public async Task MoveAsync(DaemonProcess node, int site) =>
        await node.RestartAsync(Configure(site, await Internet.AddServerAsync(site)));

    private DaemonStart Configure(int site, DaemonStart machine)
    {
        File.WriteAllText(Work.At($"n{site}.toml"), "");
        return machine with
        {
            Wrapper = [.. machine.Wrapper, "env", $"SSL_CERT_FILE={Certificate}"],
            DhtNodes = [$"{Bootstrap}:6881"],
            Config = Work.At($"n{site}.toml"),
        };
    }

    /// <summary>Puts a folder on the hub, and has a node download it.</summary>
    public async Task<JsonElement> AddFromHubAsync(DaemonProcess node, HubRepository repository)
    {
        Hub.Add(repository);
        string[] token = repository.IsGated ? [$"HF_TOKEN={Hub.Token}"] : [];
        string[] add = ["--state", node.State, "--json", "add", repository.Name, "--hub", HubUrl];
        var added = await RunResult.RunAsync("env", [.. token, ProgramUnderTest.Path, .. add]);
        return added.Succeeded().Json.GetProperty("model");
    }

    /// <summary>Runs a command with --json at a site that has no daemon.</summary>
    public Task<RunResult> RunAsync(int site, params string[] command) => RunAsync(site, _timeout, command);

    public Task<RunResult> RunAsync(int site, TimeSpan within, params string[] command) => RunResult.RunAsync("ip",
    [
        "netns", "exec", Internet.GetNamespace(NatInternet.GetHost(site)),
        "env", $"WEIGHTSWARM_DHT_NODES={Bootstrap}:6881", ProgramUnderTest.Path, "--state", "/nonexistent", "--json",
        .. command,
    ], within: within);

    /// <summary>Adds a commit to a node's network with --anywhere.</summary>
    public static Task<RunResult> RescueAsync(DaemonProcess node, params string[] arguments) => RunResult.RunAsync(
        ProgramUnderTest.Path, ["--state", node.State, "--json", "add", .. arguments, "--anywhere"], within: _timeout);

    /// <summary>Announces addresses of a site's machine, as ADDRESS:PORT. Site 0 has the dropped ranges.</summary>
    public Task AnnounceAsync(string key, IEnumerable<string> addresses, int site = Services) => Internet.RunAsync(
        NatInternet.GetHost(site),
        $"/usr/bin/python3 '{StockClient.GetScriptPath("dht_announce.py")}' {Bootstrap} {key} " +
        string.Join(' ', addresses));

    /// <summary>Starts a liar, given its Unix socket, and announces it under a key at a port of a site.</summary>
    public async Task<LyingHolder> AddLiarAsync(int site, int port, string key, Func<string, LyingHolder> create)
    {
        var socket = Work.At($"{site}-{port}.sock");
        var liar = create(socket);
        _running.Push(liar);
        await liar.StartAsync(CancellationToken.None);
        var forwarder = ExternalProgram.Start(
            "ip", "netns", "exec", Internet.GetNamespace(NatInternet.GetHost(site)), "/usr/bin/python3",
            StockClient.GetScriptPath("forward_to_unix.py"), $"{port}", socket);
        _running.Push(forwarder);
        await forwarder.WaitForLineAsync("ready");
        await AnnounceAsync(key, [$"{NatInternet.GetPublicAddress(site)}:{port}"], site);
        return liar;
    }

    public bool HasAnnounced(int site, string key) =>
        _dht.Output.Contains($"announced {key} {NatInternet.GetPublicAddress(site)}", StringComparison.Ordinal);

    /// <summary>Lists the keys that a site has announced, in the order of their first announcements.</summary>
    public List<string> ListAnnounced(int site) =>
    [
        .. _dht.Output.Split('\n').Select(line => line.Split(' '))
            .Where(words => words is ["announced", _, var address] && address == NatInternet.GetPublicAddress(site))
            .Select(words => words[1]).Distinct(),
    ];

    public Task WaitForAnnounceAsync(int site, string key) => Eventually.True(
        () => Task.FromResult(HasAnnounced(site, key)), _timeout, () => $"site {site} has not announced {key}");

    public async ValueTask DisposeAsync()
    {
        using (Work)
        await using (Internet)
            foreach (var program in _running) await program.DisposeAsync();
    }
}
