using System.Net;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>When a daemon is bound to a network interface, git connects through the daemon's SOCKS proxy.</summary>
public sealed class GitSocksProxyTests
{
    [Fact]
    public async Task Fetch_WithConnector_ConnectsOnlyToResolvedAddresses()
    {
        using var work = new WorkFolder();
        var model = new HubRepository("org/model", ModelFolder.Create(work.At("model"), seed: 1, shards: 1, 1024));
        await using var hub = await HubUnderTest.StartAsync(model);
        var options = new DaemonOptions { StateFolder = work.Path, ListenInterface = "missing0" };
        // Nothing listens at the URL's own address, so a direct connection would fail.
        var url = new UriBuilder($"{hub.Url}/org/model") { Host = "127.0.0.2" }.Uri;
        var remote = new GitRemote(url, "", [IPAddress.Loopback]) { Connector = new InterfaceBoundConnector(options) };

        await new GitCommitFetcher(new Clock(TimeProvider.System)).FetchAsync(
            remote, model.Commit, model.Paths, work.At("git"), TimeSpan.FromSeconds(30), CancellationToken.None);

        Assert.True(hub.CountRequests("git") > 0);
    }
}
