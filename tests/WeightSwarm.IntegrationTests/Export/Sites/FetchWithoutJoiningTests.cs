using System.IO.Compression;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Export.Restore;
using WeightSwarm.Import.Sites;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.IntegrationTests.Export.Sites;

/// <summary><c>--from URL</c>, magnet links and shelf copies.</summary>
public sealed class FetchWithoutJoiningTests(FetchFixture rig) : IClassFixture<FetchFixture>, IDisposable
{
    private const string Proved = FetchFixture.Proved, Plain = FetchFixture.Plain;

    private readonly WorkFolder _work = new();

    private string Target => _work.At("out");

    public void Dispose() => _work.Dispose();

    [Fact]
    public async Task Restore_FromSite_ProvesTheCommit_AndWarnsOfAnUnreachableSite()
    {
        var restored = await AskAsync("restore", Proved, Target, "--from", rig.HostUrl + "gone/", rig.Publish().Url);

        ModelFolder.AssertSame(rig.GetFiles(Proved), Target);
        Assert.Equal(rig.Load(Proved).Entry.Revision, restored.GetProperty("proof").GetProperty("commit").GetString());
        Assert.Single(restored.GetProperty("warnings").EnumerateArray());
        var pinned = restored.GetProperty("sites")[0].GetProperty("pinned_url").GetString()!;
        await AskAsync("restore", Proved, Target, "--verify", "--from", pinned);
        (await rig.RunAsync("ls", "--from", pinned, rig.Publish().Url + new Uri(pinned).Fragment))
            .Failed(6, "wrong-site-key");
        Assert.False(Path.Exists(rig.Swarm.At("no-state")));
    }

    [Fact]
    public async Task ParkedSite_IsAWarning_ButAnAlteredOneIsAnError()
    {
        var (good, (url, folder)) = (rig.Publish().Url, rig.Publish());
        var catalogue = Path.Combine(folder, SiteLayout.Catalogue);
        var signed = File.ReadAllText(catalogue);
        foreach (var text in new[] { "<h1>This domain is for sale</h1>", "{\"parked\":true}", "", signed[..^9] })
        {
            File.WriteAllText(catalogue, text);
            Assert.Single((await AskAsync("ls", "--from", url, good)).GetProperty("warnings").EnumerateArray());
        }
        (await rig.RunAsync("ls", "--from", url)).Failed(6, "site-invalid");

        File.WriteAllText(catalogue, signed.Replace("safe", "lost", StringComparison.Ordinal));
        (await rig.RunAsync("ls", "--from", url, good)).Failed(6, "site-invalid", "changed");
    }

    [Fact]
    public async Task HostThatAlwaysSendsGzip_Works()
    {
        var (url, folder) = rig.Publish();
        Directory.Move(folder, folder += "-gzip");
        url = url.TrimEnd('/') + "-gzip/";
        (await rig.RunAsync("ls", "--from", url)).Failed(7, "site-unreachable");
        foreach (var path in Directory.GetFiles(folder, "*", SearchOption.AllDirectories))
        {
            var bytes = File.ReadAllBytes(path);
            using var gzip = new GZipStream(File.Create(path), CompressionLevel.Fastest);
            gzip.Write(bytes);
        }

        await AskAsync("restore", Proved, Target, "--from", url);

        ModelFolder.AssertSame(rig.GetFiles(Proved), Target);
    }

    [Fact]
    public async Task RestoreAndFind_RepeatThePagesWarnings()
    {
        var url = rig.Publish(rig.Load(Plain).Entry with
        {
            WeightMetadata = new() { Hazards = ["dangerous-pickle"], ShardsPresent = 1, ShardsExpected = 3 },
        }).Url;
        string[][] commands =
            [["restore", Plain, Target], ["restore", Plain, _work.At("shelf"), "--archive"], ["find", Plain]];
        foreach (var command in commands)
        {
            var run = await RunResult.RunAsync(
                ProgramUnderTest.Path, ["--state", _work.At("none"), .. command, "--from", url]);
            Assert.Matches(
                "(?s)Warning: .*dangerous pickle.*Warning: .*2 files missing", run.Succeeded().Output + run.Error);
        }

        var restored = await AskAsync("restore", Plain, Target, "--from", url);
        Assert.Equal(2, restored.GetProperty("model").GetProperty("warnings").GetArrayLength());
    }

    [Fact]
    public async Task Find_SearchesNamesCommitsAndFiles()
    {
        var url = rig.Publish().Url;
        foreach (var (query, by) in new[]
            { ("proved", "name"), (rig.Load(Proved).Entry.Revision, "revision"), (GetShard(rig.Shelf), "file") })
        {
            var reply = await AskAsync("find", query, "--from", url);
            Assert.Equal(by, reply.GetProperty("by").GetString());
            Assert.Equal(Proved, reply.GetProperty("found").EnumerateArray().Single().GetProperty("name").GetString());
        }
    }

    [Fact]
    public async Task OneName_WithTwoIds_IsAmbiguous()
    {
        var impostor = rig.Load(Plain).Entry with { Model = Proved, Revision = rig.Load(Proved).Entry.Revision };
        (await rig.RunAsync("restore", Proved, Target, "--from", rig.Publish().Url, rig.Publish(impostor).Url))
            .Failed(2, "ambiguous");
    }

    [Fact]
    public async Task SiteWhoseFileListIsMissing_IsNotOverruledByAnotherModel()
    {
        var (url, folder) = rig.Publish();
        var impostor = rig.Load(Plain).Entry with { Model = Proved };
        File.Delete(Path.Combine(folder, SiteLayout.GetPath(rig.Load(Proved).Entry.ModelId, SiteLayout.Manifest)));
        // An Ollama tag needs no file list, so only the first site has to read one.
        var other = rig.Publish(impostor with { Source = "ollama:org/proved:q4" }).Url;

        var result = await rig.RunAsync("restore", $"{Proved}:q4", Target, "--from", url, other);

        Assert.Contains("not-on-site", result.Output + result.Error, StringComparison.Ordinal);
        Assert.False(Path.Exists(Target));
    }

    [Fact]
    public async Task RequestedCommit_IsNotAnsweredByAnAlias()
    {
        var commit = rig.Load(Proved).Entry.Revision;
        var impostor = rig.Load(Plain).Entry with
        {
            Aliases = ModelAliases.Create([], [], false, [new CommitAlias(Proved, commit, false)]),
        };

        (await rig.RunAsync("restore", $"{Proved}@{commit}", Target, "--from", rig.Publish(impostor).Url))
            .Failed(6, "verification-failed", impostor.Revision);
    }

    [Fact]
    public async Task SmallFile_ThatContradictsTheProof_RestoresNothing()
    {
        var (genuine, forged) = (rig.Load(Proved).Entry, _work.At("forged"));
        (await RunResult.RunAsync("cp", ["-r", rig.GetFiles(Proved), forged])).Succeeded();
        File.AppendAllText(Path.Combine(forged, "config.json"), " ");
        await rig.Swarm.AddAsync(0, forged, "other/forged", "--revision", genuine.Revision);
        await rig.Swarm[0].AskAsync("restore", "other/forged", rig.Shelf, "--archive");
        var entry = rig.Load("other/forged").Entry with { Model = Proved, ProofHash = genuine.ProofHash };
        var (url, site) = rig.Publish(entry);
        File.Copy(
            Path.Combine(rig.GetFiles(Proved), "../recovery", SiteLayout.Proof),
            Path.Combine(site, SiteLayout.GetPath(entry.ModelId, SiteLayout.Proof)));

        (await rig.RunAsync("restore", Proved, Target, "--from", url)).Failed(6, "verification-failed", "config.json");

        Assert.Empty(Directory.GetFiles(Target));
    }

    [Fact]
    public async Task NoSeeder_IsReported_UnlessTheOriginHasTheFiles()
    {
        var entry = rig.Load(Plain).Entry;
        (await rig.RunAsync("restore", Plain, Target, "--timeout", "1s", "--from", rig.Publish(entry, false).Url))
            .Failed(7, "no-seeder", "no seeder could be reached");
        Assert.False(Path.Exists(Target));

        var url = rig.Publish(entry with { Origin = rig.HostUrl + "plain/" }, listsSeeder: false).Url;
        await AskAsync("restore", Plain, Target, "--from", url);
        ModelFolder.AssertSame(rig.Swarm.At("plain"), Target);
    }

    [Fact]
    public async Task Gateway_IsEnoughWithoutASeeder_BesideOneThatIsGoneAndOneThatSendsWrongBytes()
    {
        var (good, bad) = (await rig.CreateGatewayAsync(Proved), await rig.CreateGatewayAsync(Proved));
        foreach (var file in Directory.GetFiles(bad.Files)) Damage.Flip(file, 1);
        var gone = rig.HostUrl + "gone";

        var onlyGone = rig.Publish(null, false, gone).Url;
        // The timeout includes the start of the web seed proxy and its first request, which take seconds under load.
        (await rig.RunAsync("restore", Proved, Target, "--timeout", "15s", "--from", onlyGone))
            .Failed(7, "no-seeder", "404");
        await AskAsync("restore", Proved, Target, "--from", rig.Publish(null, false, gone, bad.Url, good.Url).Url);

        ModelFolder.AssertSame(rig.GetFiles(Proved), Target);
    }

    [Fact]
    public async Task Mirror_UsesTheGateway_WithoutASeeder()
    {
        var url = rig.Publish(rig.Load(Proved).Entry, false, (await rig.CreateGatewayAsync(Proved)).Url).Url;
        await using var mirror = await Swarm.StartAsync(nodes: 1, copies: 1);
        await mirror.DonateAsync(0, "100MB");

        await mirror[0].AskAsync("follow", url, "--budget", "50MB");

        await mirror.UntilAsync(
            async () => (await mirror[0].RunAsync("restore", Proved, Target)).ExitCode == 0, "the mirror's copy");
        ModelFolder.AssertSame(rig.GetFiles(Proved), Target);
    }

    [Theory]
    [InlineData("45.7.1.1", false, false)]
    [InlineData("45.7.1.1 192.168.1.2", false, false)]
    [InlineData("45.7.1.1 127.0.0.1", false, false)]
    [InlineData("192.168.1.2", true, false)]
    [InlineData("127.0.0.1 ::1", false, true)]
    public void Site_MayNameLocalAddresses_OnlyIfItIsLocal(string addresses, bool lan, bool loopback) => Assert.Equal(
        new OutboundAddressPolicy(!loopback, lan, loopback),
        PublishedSite.ChoosePolicy([.. addresses.Split(' ').Select(IPAddress.Parse)]));

    [Theory]
    [InlineData("--wide")]
    [InlineData("--v1")]
    public async Task Magnet_RestoresAndVerifies_ButNeverOverwrites(string kind)
    {
        var link = (await rig.Swarm[0].AskAsync("show", Plain, "--magnet", kind)).GetProperty("magnet").GetString()!;
        Assert.Contains($"x.pe={rig.Seeder}", link, StringComparison.Ordinal);

        await AskAsync("restore", link, Target, "--files", "config.json");
        Assert.Single(Directory.GetFileSystemEntries(Target));
        await using var stranger = await DaemonProcess.StartAsync(_work.At("stranger"));
        await stranger.AskAsync("restore", link, Target);

        ModelFolder.AssertSame(rig.Swarm.At("plain"), Target);
        Damage.Flip(Path.Combine(Target, "config.json"), 1);
        Assert.Equal(6, (await rig.RunAsync("restore", link, Target, "--verify")).ExitCode);
        (await rig.RunAsync("restore", link, Target)).Failed(5, "exists");
    }

    [Fact]
    public async Task Magnet_OnAPrivateNode_StaysOutOfTheDht()
    {
        await using var member = await DaemonProcess.StartAsync(_work.At("member"));
        await member.AskAsync("network", "create", "closed", "--private");
        using var dht = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        string[] command =
        [
            "restore", $"magnet:?xt=urn:btih:{new string('a', 40)}", Target, "--timeout", "2s",
            "--dht-node", $"{dht.Client.LocalEndPoint}",
        ];

        (await member.RunAsync(command)).Failed(7, "no-seeder", "private");
        await member.KillAsync();
        (await member.RunAsync(command)).Failed(7, "no-seeder", "private");
        Assert.Equal(0, dht.Available);

        (await rig.RunAsync(command)).Failed(7, "no-seeder");
        Assert.NotEqual(0, dht.Available);
    }

    [Fact]
    public async Task Archive_IsIncremental_AndKeepsADamagedFileUntilItIsRepaired()
    {
        await AskAsync("restore", "org/*", Target, "--archive", "--from", rig.Shelf);
        var (before, unseeded) = (ListWriteTimes(), rig.Publish(listsSeeder: false).Url);
        await AskAsync("restore", "--all", Target, "--archive", "--from", unseeded);
        Assert.Equal(before, ListWriteTimes());

        var shard = GetShard(Target);
        Damage.Flip(shard, 5_000);
        var failed = await rig.RunAsync(
            "restore", Proved, Plain, Target, "--archive", "--timeout", "1s", "--from", unseeded);
        Assert.Equal((7, 1), (failed.ExitCode, failed.Json.GetProperty("models").GetArrayLength()));
        Assert.True(File.Exists(shard));

        var repaired = await AskAsync("restore", Proved, Target, "--archive", "--from", rig.Publish().Url);
        var fetched = repaired.GetProperty("models")[0].GetProperty("bytes_fetched").GetInt64();
        Assert.InRange(fetched, 1, new FileInfo(shard).Length - 1);
        ModelFolder.AssertSame(Path.Combine(rig.GetFiles(Proved), ".."), Path.Combine(shard, "../.."));
    }

    [Fact]
    public void Archive_HasTheDonatedMetadata_WithoutTheNetworkId()
    {
        string[] ListMetadata(string root) => [.. ModelFolder.Fingerprint(
            Path.GetFullPath(Path.Combine(rig.GetFiles(Proved, root), "../recovery")))];

        Assert.Equal(
            ListMetadata(rig.Swarm.GetDonation(0)).Where(line => !line.Contains("network-id", StringComparison.Ordinal)
                && !line.Contains("signed-entry", StringComparison.Ordinal)),
            ListMetadata(rig.Shelf));
    }

    private async Task<JsonElement> AskAsync(params string[] command) => (await rig.RunAsync(command)).Succeeded().Json;

    private string GetShard(string shelf) =>
        Directory.GetFiles(rig.GetFiles(Proved, shelf)).MaxBy(path => new FileInfo(path).Length)!;

    private List<(string, DateTime)> ListWriteTimes() =>
    [
        .. Directory.GetFileSystemEntries(Target, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
            .Select(path => (path, File.GetLastWriteTimeUtc(path))),
    ];
}
