using WeightSwarm.IntegrationTests.Torrent;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Support.Clients;

/// <summary>Runs qbittorrent-nox with a new profile in a closed network namespace, and calls its Web API.</summary>
internal sealed class QBittorrent(string[] wrapper, ExternalProgram program) : IAsyncDisposable
{
    private const string Api = "http://127.0.0.1:8080/api/v2/";

    /// <summary>Starts the client and waits for its Web API. A machine can run only one.</summary>
    /// <param name="wrapper">The prefix that runs a command on the client's machine.</param>
    /// <param name="profile">A new folder for its settings.</param>
    /// <param name="downloads">The folder in which each torrent gets a subfolder.</param>
    /// <param name="dhtNode">The IPv4 address of a DHT node that listens on port 6881.</param>
    public static async Task<QBittorrent> StartAsync(string[] wrapper, string profile, string downloads, string dhtNode)
    {
        var settings = Directory.CreateDirectory(Path.Combine(profile, "qBittorrent", "config")).FullName;
        await File.WriteAllTextAsync(Path.Combine(settings, "qBittorrent.conf"), $"""
            [LegalNotice]
            Accepted=true
            [BitTorrent]
            Session\DefaultSavePath={downloads}
            Session\LSDEnabled=false
            [Network]
            PortForwardingEnabled=false
            [Preferences]
            Connection\ResolvePeerCountries=false
            WebUI\Address=127.0.0.1
            WebUI\LocalHostAuth=false
            """);
        // Version 4.5 has no setting for its bootstrap nodes, so their names resolve to the test's node.
        var hosts = Path.Combine(profile, "hosts");
        await File.WriteAllTextAsync(hosts, $"""
            {dhtNode} dht.libtorrent.org router.bittorrent.com router.utorrent.com
            {dhtNode} dht.transmissionbt.com dht.aelitis.com

            """);
        var program = ExternalProgram.Start(wrapper[0],
        [
            .. wrapper[1..], "unshare", "--mount", "sh", "-ec",
            "cat /etc/hosts >>\"$0\"; mount --bind \"$0\" /etc/hosts; exec \"$@\"", hosts,
            "qbittorrent-nox", $"--profile={profile}",
        ]);
        var client = new QBittorrent(wrapper, program);
        try
        {
            await Eventually.True(
                async () => (await client.PostAsync("app/version", [])).ExitCode == 0, TimeSpan.FromSeconds(60),
                () => $"qBittorrent's Web API does not respond: {program.Output}");
            return client;
        }
        catch
        {
            await client.DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Calls a method such as <c>rss/addFeed</c> with unescaped NAME=VALUE fields, which must succeed.
    /// </summary>
    public async Task<RunResult> CallAsync(string method, params string[] fields) =>
        (await PostAsync(method, fields)).Succeeded();

    /// <summary>Starts downloading a magnet link, or the URL or path of a .torrent.</summary>
    public async Task AddAsync(string source) =>
        Assert.Equal("Ok.", (await CallAsync("torrents/add", $"urls={source}")).Output);

    public ValueTask DisposeAsync() => program.DisposeAsync();

    private Task<RunResult> PostAsync(string method, string[] fields) => RunResult.RunAsync(wrapper[0],
    [
        .. wrapper[1..], "curl", "--silent", "--show-error", "--fail-with-body", "--noproxy", "*", "--request", "POST",
        .. fields.SelectMany(field => new[] { "--data-urlencode", field }), Api + method,
    ]);
}
