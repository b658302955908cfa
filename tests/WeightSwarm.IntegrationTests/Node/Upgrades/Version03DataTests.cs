using System.Diagnostics;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;
using WeightSwarm.IntegrationTests.Node.Clocks;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Upgrades;

/// <summary>Opens the state, key backup, site and shelf copy that version 0.3 wrote, a month later.</summary>
public sealed class Version03DataTests : IDisposable
{
    private const string SiteKey = "#key=lx4th2gxufbiemb7qrenjwqy5y6gnvbs2tvk3f3mtpfnnaadpdna";

    private static readonly string[] _active = ["lab/followed", "org/own", "org/theirs"];
    private static readonly DateTimeOffset _openedAt = new(2027, 1, 30, 0, 0, 0, TimeSpan.Zero);
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(90);

    private readonly WorkFolder _work = new();
    private readonly ShiftedWallClock _calendar = new((_openedAt - TimeProvider.System.GetUtcNow()).Days);

    /// <summary>The fixtures name a mock hub's loopback port, which may now belong to another program.</summary>
    private DaemonStart ClosedNetwork => new()
    {
        Wrapper = ["unshare", "--net", "sh", "-c", "ip link set lo up && exec \"$@\"", "-", .. _calendar.Start.Wrapper],
    };

    public void Dispose()
    {
        _calendar.Dispose();
        _work.Dispose();
    }

    [NamespaceFact]
    public async Task State_KeepsItsModels_Rules_AndSiteKey()
    {
        await using var node = await DaemonProcess.StartAsync(Unpack(), ClosedNetwork);

        Assert.Equal(
            ["lab/followed active", "org/gone withdrawn", "org/own active", "org/theirs active"],
            await node.ListAsync("state"));
        await WaitUntilAllHeldAsync(node);
        foreach (var name in _active.Append("org/gone")) await node.AssertRestoresAsync(name, GetOriginal(name));
        Assert.Single(
            (await node.AskAsync("ls")).GetProperty("models").EnumerateArray(),
            model => model.TryGetProperty("pinned", out var pinned) && pinned.GetBoolean());
        var followed = Assert.Single((await node.AskAsync("follow")).GetProperty("rules").EnumerateArray());
        Assert.Equal("lab", followed.GetProperty("source").GetString());
        Assert.Equal("*-AWQ", followed.GetProperty("exclude")[0].GetString());
        Assert.Equal(20_000_000, followed.GetProperty("budget_bytes").GetInt64());
        Assert.Equal(1, followed.GetProperty("preserved").GetInt32());
        var declined = Assert.Single((await node.AskAsync("declined")).GetProperty("rules").EnumerateArray());
        Assert.Equal("CC-BY-NC-*", declined.GetProperty("licence").GetString());
        Assert.Contains(SiteKey, $"{await node.AskAsync("publish", _work.At("site"))}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task KeyBackup_RestoresBothKeys()
    {
        var keys = Directory.GetFiles(Unpack(), "*.key");

        await RunWithoutDaemonAsync("keys", "restore", _work.At("backup.key"));

        Assert.Equal(2, keys.Length);
        Assert.Equivalent(
            keys.Select(File.ReadAllText), Directory.GetFiles(_work.At("empty"), "*.key").Select(File.ReadAllText),
            strict: true);
    }

    [Fact]
    public async Task ShelfCopyAndDonation_RestoreWithoutADaemon()
    {
        var donation = Path.Combine(Unpack(), "donation");

        foreach (var name in _active) await AssertRestoresFromAsync(name, _work.At("shelf"));
        foreach (var name in _active.Except(["org/own"])) await AssertRestoresFromAsync(name, donation);
    }

    [Fact]
    public async Task Site_RestoresEveryModel_FromANodeThatAddedTheSameFiles()
    {
        Unpack();
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { WebRootPath = _work.At("site") });
        builder.WebHost.UseKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Logging.ClearProviders();
        await using var host = builder.Build();
        host.UseStaticFiles(new StaticFileOptions { ServeUnknownFileTypes = true });
        await host.StartAsync();
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);

        // A model's commit is part of its info-hash.
        foreach (var (name, revision) in new[]
        {
            ("lab/followed", "9b85f2c37548acc5aa1d56c9cabde6c553d564b7"), ("org/own", "1ab46899f1d8"),
            ("org/theirs", "b15a62774ef2aec5ac4ec9e1a242f68f6b9b35be"),
        })
        {
            await swarm.AddAsync(0, GetOriginal(name), name, "--revision", revision);
            await AssertRestoresFromAsync(
                name, $"{host.Urls.Single()}/{SiteKey}", "--peer", $"127.0.0.1:{swarm[0].TorrentPort}");
        }
    }

    [NamespaceFact]
    public async Task DonationDeadline_MetBeforeTheUpgrade_DoesNotEraseAnOnlyCopy()
    {
        var state = Unpack(ReleasedState.Version03Shrunk);
        ModelFolder.Write(Path.Combine(state, "donation", "models"), "mine.bin", 19_000_000, seed: 1);

        await using var node = await DaemonProcess.StartAsync(state, ClosedNetwork);

        await AssertKeepsOnlyCopyAsync(node);
        var donation = (await node.AskAsync("donations")).GetProperty("donations")[0];
        Assert.True(donation.GetProperty("used_bytes").GetInt64() > 20_000_000, $"not over its size: {donation}");
    }

    [Fact]
    public async Task DrainDeadline_MetBeforeTheUpgrade_DoesNotEraseAnOnlyCopy()
    {
        await using var node = await DaemonProcess.StartAsync(Unpack(ReleasedState.Version03Drained), _calendar.Start);
        await using (var hub = await HubUnderTest.StartAsync(new HubRepository("org/theirs", _work.At("theirs"))))
            await node.AskAsync("add", "org/theirs", "--hub", hub.Url, "--licence", "MIT");

        await AssertKeepsOnlyCopyAsync(node);
    }

    /// <summary>Watches for longer than version 0.3 takes to discard the copy.</summary>
    private async Task AssertKeepsOnlyCopyAsync(DaemonProcess node)
    {
        await WaitUntilAllHeldAsync(node);
        var start = Stopwatch.GetTimestamp();
        await Eventually.True(
            async () =>
            {
                Assert.True(await HoldsAllAsync(node), $"the only copy was released\n{node.LogTail}");
                return Stopwatch.GetElapsedTime(start) > TimeSpan.FromSeconds(10);
            },
            _timeout, () => node.LogTail);
        await node.AssertRestoresAsync("org/theirs", _work.At("theirs"));
    }

    private static Task WaitUntilAllHeldAsync(DaemonProcess node) =>
        Eventually.True(() => HoldsAllAsync(node), _timeout, () => $"not every model is held\n{node.LogTail}");

    private static async Task<bool> HoldsAllAsync(DaemonProcess node) =>
        (await node.AskAsync("ls")).GetProperty("models").EnumerateArray().All(NodeActions.IsComplete);

    private async Task AssertRestoresFromAsync(string name, params string[] source)
    {
        using var target = new WorkFolder();
        await RunWithoutDaemonAsync(["restore", name, target.At("model"), "--from", .. source]);
        ModelFolder.AssertSame(GetOriginal(name), target.At("model"));
    }

    private async Task RunWithoutDaemonAsync(params string[] command) =>
        (await RunResult.RunAsync(ProgramUnderTest.Path, ["--state", _work.At("empty"), .. command])).Succeeded();

    private string Unpack(string fixture = ReleasedState.Version03) => ReleasedState.UnpackInto(_work.Path, fixture);

    private string GetOriginal(string name) => _work.At(Path.GetFileName(name));
}
