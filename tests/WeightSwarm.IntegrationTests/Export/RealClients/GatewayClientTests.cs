using WeightSwarm.Export.Endpoint;
using WeightSwarm.IntegrationTests.Export.Gateway;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Web;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Export.RealClients;

/// <summary>The real <c>hf</c> CLI downloads from a public gateway, through a proxy.</summary>
[Trait("takes", "long")]
public sealed class GatewayClientTests
{
    [NamespaceFact]
    public async Task HfDownload_GetsAModelThatOnlyMembersBehindNatHold()
    {
        var prefix = RealClientFactAttribute.Prefix;
        Prerequisites.Require(prefix.Length > 0, "needs hf, which tests/run --long installs with micromamba");
        await using var internet = await GatewayInternet.StartAsync();
        var target = internet.Work.At("downloaded");

        await internet.VisitAsync(
        [
            .. HubClientSettings.List(GatewayInternet.GatewayUrl), $"{prefix}/bin/hf", "download",
            NatSites.Model, "--local-dir", target,
        ]);

        Directory.Delete(Path.Combine(target, ".cache"), recursive: true);
        ModelFolder.AssertSame(internet.Model, target);
    }

    [NamespaceFact]
    public async Task FiveHfDownloads_OfLargePieces_SurviveASlowHolderAndARestartOfTheFastOne()
    {
        var prefix = RealClientFactAttribute.Prefix;
        Prerequisites.Require(prefix.Length > 0, "needs hf, which tests/run --long installs with micromamba");
        await using var sites = new NatSites();
        var model = new SparseModel(
            "crowd", [.. Enumerable.Repeat(16L << 20, 5)], sliceBytes: 1 << 30, piecesAsForBytes: 700_000_000_000);
        var server = await sites.Internet.AddServerAsync(0);
        var gateway = await sites.StartAsync(server, "--gateway-port", "6895");
        await gateway.AskAsync("network", "create", "crowd", "--copies", "2");
        var fast = await StartHolderAsync(sites, 1, gateway, model);
        var slow = await StartHolderAsync(sites, 2, gateway, model);
        await slow.AskAsync("limits", "set", "--up", "20kB/s");
        await sites.Internet.RunAsync(
            NatInternet.GetRouter(1), "tc qdisc add dev wan root tbf rate 10mbit burst 16k latency 200ms");
        // The visitors are signed in to Hugging Face. A request with their token fails.
        await using var nginx = await Nginx.StartAsync(
            sites.Work.At("nginx"),
            $"server {{ listen 80; if ($http_authorization) {{ return 403; }} {GatewayInternet.ManualNginxBlock} }}",
            server.Wrapper);
        await sites.UntilAsync(async () => (await gateway.RunAsync("show", "bench/crowd")).ExitCode == 0, "the model");

        List<Task<RunResult>> downloads = [];
        for (var file = 0; file < 5; file++)
        {
            string[] command =
            [
                .. (await sites.Internet.AddServerAsync(3 + file)).Wrapper, "env", "-i", $"HOME={sites.Work.Path}",
                "HF_TOKEN=secret",
                .. HubClientSettings.List($"http://{NatInternet.GetPublicAddress(0)}/gateway"),
                $"{prefix}/bin/hf", "download", "bench/crowd", SparseModel.GetFileName(file),
                "--local-dir", sites.Work.At("got"),
            ];
            downloads.Add(RunResult.RunAsync(command[0], command[1..], within: TimeSpan.FromMinutes(10)));
        }
        await WaitForFetchedAsync(10_000_000);
        await fast.StopAsync();
        // That takes the slow holder twice as long as hf's timeout.
        await WaitForFetchedAsync(await GatewayNetwork.ReadStatusAsync(gateway, "fetched_bytes") + 400_000);
        await fast.RestartAsync();

        foreach (var download in await Task.WhenAll(downloads)) download.Succeeded();
        Directory.Delete(sites.Work.At("got", ".cache"), recursive: true);
        model.WriteFiles(sites.Work.At("expected"));
        ModelFolder.AssertSame(sites.Work.At("expected", model.TorrentName), sites.Work.At("got"));

        Task WaitForFetchedAsync(long bytes) => sites.UntilAsync(
            async () => downloads.Exists(download => download.IsCompleted)
                || await GatewayNetwork.ReadStatusAsync(gateway, "fetched_bytes") >= bytes,
            $"the gateway to fetch {bytes} bytes");
    }

    private static async Task<DaemonProcess> StartHolderAsync(
        NatSites sites, int site, DaemonProcess founder, SparseModel model)
    {
        var holder = await sites.StartAsync(await sites.Internet.AddHomeAsync(site));
        await NatSites.JoinAsync(holder, await founder.AskAsync("invite"));
        // Too little to start fetching the model.
        await holder.AskAsync("donate", "10MB", sites.Work.At($"donation{site}"));
        await holder.StopAsync();
        ModelPlanter.Plant(holder.State, founder.State, [model], getOrigin: null);
        await holder.RestartAsync();
        return holder;
    }
}
