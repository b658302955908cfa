using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.IntegrationTests.Cli.Remedies;

/// <summary>Runs the remedies for the problems of a published site.</summary>
public sealed class PublishRemedyTests
{
    [RemedyTheory("publish-failing"), EachSurface]
    [Trait("takes", "long")]
    public async Task FullDisk_LeavesTheOldSite_UntilTheRetry(Surface surface)
    {
        await using var rig = await RemedyRig.StartAsync();
        var disk = await rig.Machine.AddDiskAsync(mebibytes: 1);
        await rig.Node.AskAsync("publish", $"{disk}/site", "--keep", "--seeder", "seed.example.org:6881");
        await rig.Machine.MustAsync("cp", "-r", $"{disk}/site", rig.Swarm.At("before"));
        await rig.Machine.RunAsync($"head -c 2M /dev/zero > {ShellQuoting.Quote($"{disk}/filler")}");
        await rig.Swarm.AddAsync(0, ModelFolder.Create(rig.Swarm.At("new"), seed: 9, shards: 1, 1000), "org/new");
        var problem = await rig.WaitForAsync("publish-failing");
        (await rig.Node.RunAsync("publish", $"{disk}/site")).Failed(8, "no-space", $"{disk}/site");
        await rig.Machine.MustAsync("diff", "-r", $"{disk}/site", rig.Swarm.At("before"));
        var retry = await rig.PrepareRetryAsync(surface, problem, RemedyActionKind.RetryPublishing);

        await rig.Machine.MustAsync("rm", $"{disk}/filler");
        await retry();
        await rig.WaitUntilClearedAsync(problem);
        await rig.Machine.MustAsync("grep", "-q", "seed.example.org.*org/new", $"{disk}/site/catalogue.json");
        await rig.AssertResolvedAsync(problem);
    }

    [RemedyFact("visitors-shut-out")]
    public async Task LoneServer_IsNotReported_UntilAMemberFindsItsPortsClosed()
    {
        await using var sites = new NatSites();
        var server = await sites.StartAsync(await sites.Internet.AddServerAsync(0));
        await NatSites.CreateNetworkAsync(server, copies: 1);
        await sites.AddModelAsync(server);
        await sites.WaitForCopiesAsync(server, 1);

        var published = await server.AskAsync("publish", sites.Work.At("site"), "--keep");

        Assert.Empty(NatSites.GetStrings(published, "unreachable"));
        Assert.False(await IsReportedAsync());

        await sites.Internet.RunAsync(
            NatInternet.GetHost(0),
            "nft 'add table ip wall; add chain ip wall in { type filter hook input priority 0; }; " +
            "add rule ip wall in iifname wan ct state new drop'");
        var member = await sites.StartAsync(await sites.Internet.AddServerAsync(1));
        await NatSites.JoinAsync(member, await server.AskAsync("invite"));
        await NatSites.JoinAsync(server, await member.AskAsync("invite"));
        await sites.UntilAsync(IsReportedAsync, "visitors-shut-out");

        async Task<bool> IsReportedAsync() => ReportedProblem.ReadAll((await server.RunAsync("doctor")).Json)
            .Any(problem => problem.Name == "visitors-shut-out");
    }

    [RemedyFact("visitors-shut-out")]
    public async Task HolderBehindNat_IsReported_UntilAGatewayIsListed()
    {
        await using var sites = new NatSites();
        var home = await sites.StartAsync(await sites.Internet.AddHomeAsync(0));
        await NatSites.CreateNetworkAsync(home, copies: 1);
        await sites.AddModelAsync(home);
        await home.AskAsync("publish", sites.Work.At("site"), "--keep", "--seeder", "seed.example.org:6891");
        await sites.UntilAsync(async () => await FindAsync() is not null, "visitors-shut-out");
        var published = await home.AskAsync("publish", sites.Work.At("site"), "--seeder", "seed.example.org:6891");
        Assert.StartsWith(
            NatSites.Model, Assert.Single(NatSites.GetStrings(published, "unreachable")), StringComparison.Ordinal);

        var command = (await FindAsync())!.Command.Replace(" URL", " https://example.org", StringComparison.Ordinal);
        published = (await CommandLineUnderTest.RunAsync(["--json", .. command.Split(' ')[1..]])).Succeeded().Json;

        Assert.Empty(NatSites.GetStrings(published, "unreachable"));
        await sites.UntilAsync(async () => await FindAsync() is null, "visitors-shut-out to clear");
        var torrent = File.ReadAllText(
            Directory.GetFiles(sites.Work.At("site"), "model-v1.torrent", SearchOption.AllDirectories).Single());
        Assert.Matches("5:nodesl.*seed.example.org.*router.bt.ouinet.work.*8:url-listl.*https://example.org/", torrent);

        async Task<ReportedProblem?> FindAsync() => ReportedProblem.ReadAll((await home.RunAsync("doctor")).Json)
            .FirstOrDefault(problem => problem.Name == "visitors-shut-out");
    }
}
