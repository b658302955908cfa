using System.Globalization;
using System.Text.RegularExpressions;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Support.Clients;
using WeightSwarm.IntegrationTests.Torrent;

namespace WeightSwarm.IntegrationTests.Node.Bandwidth;

/// <summary>Torrent clients that are not members get a share of the monthly cap, or nothing at all.</summary>
public sealed class OutsiderTests
{
    private const int Holder = 0, Member = 1, Outsider = 2;

    [NamespaceFact]
    public async Task Outsider_GetsHalfOfTheCap_AndAMemberStillGetsItsCopy()
    {
        await using var sites = new NatSites();
        var holder = await sites.StartAsync(await sites.Internet.AddServerAsync(Holder));
        var member = await sites.StartAsync(await sites.Internet.AddHomeAsync(Member));
        await NatSites.JoinAsync(member, await NatSites.CreateNetworkAsync(holder));
        ModelFolder.Write(sites.Work.At("model"), "w.bin", 2 * ModelFolder.MiB, seed: 1);
        await holder.AskAsync("add", sites.Work.At("model"), "--name", NatSites.Model, "--licence", "MIT");
        await holder.AskAsync("limits", "set", "--monthly", "10MB");
        var hash = Assert.Single(await holder.ListAsync("info_hash_v1")).Split(' ')[1];
        var wrapper = (await sites.Internet.AddServerAsync(Outsider)).Wrapper;

        // It asks for the same pieces for ever.
        await using var outsider = ExternalProgram.Start(wrapper[0],
        [
            .. wrapper[1..], "/usr/bin/python3",
            StockClient.GetScriptPath("../../../WeightSwarm.Benchmarks/Gateway/visitors.py"),
            "torrent", "1", NatInternet.GetPublicAddress(Holder), hash, "2",
        ]);
        await sites.UntilAsync(async () => await ReadOutsiderBytesAsync(sites) >= 5_000_000, "half of the cap");
        await sites.DonateAsync(member);

        await sites.WaitForCopiesAsync(holder, 2);
        Assert.InRange(await ReadOutsiderBytesAsync(sites), 5_000_000, 6_500_000);
    }

    [NamespaceFact]
    public async Task PrivateNetwork_ServesAMemberBehindNat_AndAnOutsiderOnlyIfItsOwnerAllows()
    {
        await using var sites = new NatSites();
        await File.WriteAllTextAsync(sites.Work.At("holder.toml"), "");
        var holder = await sites.StartAsync(
            await sites.Internet.AddServerAsync(Holder) with { Config = sites.Work.At("holder.toml") });
        var member = await sites.StartAsync(await sites.Internet.AddHomeAsync(Member));
        await holder.AskAsync("network", "create", "lab", "--private", "--copies", "2", "--pace", "drill");
        await holder.InviteAsync(member);
        ModelFolder.Write(sites.Work.At("model"), "w.bin", 2 * ModelFolder.MiB, seed: 1);
        await holder.AskAsync("add", sites.Work.At("model"), "--name", NatSites.Model, "--licence", "MIT");
        var hash = Assert.Single(await holder.ListAsync("info_hash_v2")).Split(' ')[1];
        var wrapper = (await sites.Internet.AddServerAsync(Outsider)).Wrapper;
        await sites.UntilAsync(
            async () => (await member.RunAsync("restore", NatSites.Model, sites.Work.At("restored"))).ExitCode == 0,
            "the member to restore the model");
        await sites.DonateAsync(member);
        await sites.WaitForCopiesAsync(holder, 2);

        Assert.NotEqual(0, (await DownloadAsync("5s")).ExitCode);
        Assert.Equal(0, await ReadOutsiderBytesAsync(sites));

        await holder.AskAsync("config", "set", "network.refuse-outsiders", "false");
        (await DownloadAsync("60s")).Succeeded();

        Task<RunResult> DownloadAsync(string timeout) => RunResult.RunAsync(wrapper[0],
        [
            .. wrapper[1..], ProgramUnderTest.Path, "--state", sites.Work.At("none"), "restore",
            $"magnet:?xt=urn:btmh:1220{hash}", sites.Work.At("got"), "--timeout", timeout,
            "--peer", $"{NatInternet.GetPublicAddress(Holder)}:6891",
        ]);
    }

    private static async Task<long> ReadOutsiderBytesAsync(NatSites sites)
    {
        var metrics = await sites.Internet.RunAsync(
            NatInternet.GetHost(Holder), "curl -fsS --noproxy '*' http://127.0.0.1:6892/metrics");
        return long.Parse(
            Regex.Match(metrics, @"\nweightswarm_month_outsider_traffic_bytes (\d+)").Groups[1].Value,
            CultureInfo.InvariantCulture);
    }
}
