using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Torrent;

namespace WeightSwarm.IntegrationTests.Node.FaultInjection;

/// <summary>
/// One daemon with a failing disk among healthy ones: it advertises only what it has and warns its owner, and the
/// network keeps working.
/// </summary>
public sealed class FaultyDiskTests
{
    private const string Model = "org/model", Other = "org/other";
    private const string Shard = "model-00002-of-00003.bin";
    private const int Shards = 3, Slices = 4;

    [Fact]
    public async Task Scrub_OnEio_WithdrawsThenDrainsAndWarns()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, slice: "2MiB");
        await using var faulty = await JoinAsync(swarm);
        var folder = await AddAsync(swarm, Model, seed: 1);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);

        faulty.Faults.Unreadable = Shard;
        Assert.Equal(6, (await faulty.RunAsync("verify", Model)).ExitCode);
        AssertInOrder(faulty.Log, "is withdrawn", "Draining the donation");
        Assert.Equal("draining", await GetDonationStateAsync(faulty));
        await swarm.UntilAsync(() => HasWarningAsync(faulty, "cannot be read"), "the warning", Model);
        Assert.True(await GetSlicesHeldAsync(faulty) < Slices, faulty.Log);
        await swarm[1].AskAsync("restore", Model, swarm.At("restored"));
        ModelFolder.AssertSame(folder, swarm.At("restored"));

        // Another node takes over both the lost slices and those handed over.
        await swarm.DonateAsync(1, "100MB");
        await swarm.UntilAsync(
            async () => await Swarm.CountSlicesAsync(swarm[1]) == Slices && await GetSlicesHeldAsync(faulty) == 0,
            "the drained disk to be empty", Model);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
    }

    /// <summary>
    /// A check's completion event arrives after the torrent was removed and added again, during a new check. The pieces
    /// known at that moment are therefore incomplete.
    /// </summary>
    [Fact]
    public async Task StaleTorrentCheckedEvent_WithdrawsNothing()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 2, slice: "2MiB");
        await using var faulty = await JoinAsync(swarm);
        await AddAsync(swarm, Model, seed: 1);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        var listed = (await faulty.AskAsync("ls")).GetProperty("models")[0];

        faulty.Faults.Checking = listed.GetProperty("info_hash_v2").GetString()!;
        faulty.Faults.InjectEvent!(new TorrentChecked(faulty.Faults.Checking));
        // The replica loop works in order, so the event has been handled once this model is proposed and served.
        var other = ModelFolder.Create(swarm.At("other"), seed: 9, shards: 1, 1000);
        await faulty.AskAsync("add", other, "--name", Other, "--licence", "MIT");

        Assert.Equal(Slices, await GetSlicesHeldAsync(faulty));
        Assert.DoesNotContain("is withdrawn", faulty.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Write_OnEio_AdvertisesNothingDrainsAndWarns()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 2, slice: "2MiB");
        await using var faulty = await JoinAsync(swarm);
        faulty.Faults.Write = WriteFault.Disk;
        await AddAsync(swarm, Model, seed: 1);
        await swarm.UntilAsync(
            async () => await GetDonationStateAsync(faulty) == "draining", "the donation to be drained", Model);
        await swarm.UntilAsync(() => HasWarningAsync(faulty, "Input/output error"), "the warning", Model);
        await swarm.UntilAsync(() => HasCopiesAsync(swarm, Model, counted: 1, fetching: 0), "its claims to end", Model);
        Assert.Equal(0, await GetSlicesHeldAsync(faulty));
        var failedWrites = faulty.Faults.FailedWrites;

        // The owner has checked the disk and found it healthy.
        faulty.Faults.Write = WriteFault.None;
        await faulty.AskAsync("donate", "100MB", swarm.At("donation"));
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        Assert.Equal(failedWrites, faulty.Faults.FailedWrites);
    }

    [Fact]
    public async Task Write_OnFullVolume_EndsClaimsKeepsSlicesAndResumes()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 2, slice: "2MiB");
        await using var faulty = await JoinAsync(swarm);
        await AddAsync(swarm, Model, seed: 1);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);

        faulty.Faults.Write = WriteFault.NoSpace;
        await AddAsync(swarm, Other, seed: 2);
        await swarm.UntilAsync(() => HasWarningAsync(faulty, "no space left"), "the warning", Other);
        // The node retries with backoff and reports what it is waiting for.
        await swarm.UntilAsync(
            async () => (await GetDonationAsync(faulty)).GetProperty("reason")
                .GetString()!.Contains("a write to its volume failed")
                && await HasCopiesAsync(swarm, Other, counted: 1, fetching: 0), "its claims to end", Other);
        Assert.Equal("present", await GetDonationStateAsync(faulty));
        // `verify` forces a scan for slices on disk; the periodic scan may not have run yet.
        await faulty.AskAsync("verify");
        Assert.Equal(Slices, await GetSlicesHeldAsync(faulty));

        faulty.Faults.Write = WriteFault.None;
        await swarm.WaitForCopiesAsync(swarm[0], Other, 2);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        Assert.False(await HasWarningAsync(faulty, "no space left"), faulty.Log);
    }

    [Fact]
    public async Task Flush_Fails_NothingIsAdvertisedUntilRereadFromDisk()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 2, slice: "2MiB");
        await using var faulty = await JoinAsync(swarm);
        faulty.Faults.Flush = () => new TorrentEngineException("the disk cache cannot be written");
        await AddAsync(swarm, Model, seed: 1);
        await swarm.UntilAsync(
            () => HasWarningAsync(faulty, "cannot be written to disk"), "the warning", Model);
        await swarm.UntilAsync(() => HasCopiesAsync(swarm, Model, counted: 1, fetching: 0), "its claims to end", Model);
        Assert.Equal(0, await GetSlicesHeldAsync(faulty));

        faulty.Faults.Flush = null;
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        Assert.False(await HasWarningAsync(faulty, "cannot be written to disk"), faulty.Log);
        // The folder scan and the next fetch both read the data back, and either may come first.
        const string Refetched = "from an earlier run", Scanned = "that are not in the database";
        AssertInOrder(
            faulty.Log, "cannot be flushed to disk",
            faulty.Log.Contains(Refetched, StringComparison.Ordinal) ? Refetched : Scanned);
    }

    [Fact]
    public async Task Fsync_OnEio_DrainsDonation()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 2, slice: "2MiB");
        await using var faulty = await JoinAsync(swarm);
        faulty.Faults.Flush = () => new IOException("Input/output error", hresult: 5);
        await AddAsync(swarm, Model, seed: 1);
        await swarm.UntilAsync(
            async () => await GetDonationStateAsync(faulty) == "draining", "the donation to be drained", Model);
        await swarm.UntilAsync(() => HasCopiesAsync(swarm, Model, counted: 1, fetching: 0), "its claims to end", Model);
        Assert.Equal(0, await GetSlicesHeldAsync(faulty));
        await swarm.UntilAsync(() => HasWarningAsync(faulty, "its disk is broken"), "the warning", Model);
    }

    /// <summary>An unexpected exception in background work is not swallowed.</summary>
    [Fact]
    public async Task Flush_UnexpectedException_StopsDaemonAndIsLogged()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 2, slice: "2MiB");
        await using var faulty = await JoinAsync(swarm);
        faulty.Faults.Flush = () => new InvalidOperationException("nobody has thought of this");
        await AddAsync(swarm, Model, seed: 1);
        Assert.Equal(1, await faulty.WaitForExitAsync());
        Assert.Contains("Critical: LocalReplicaEventLoop failed", faulty.Log, StringComparison.Ordinal);
        Assert.Contains("nobody has thought of this", faulty.Log, StringComparison.Ordinal);
    }

    private static async Task<InProcessDaemon> JoinAsync(Swarm swarm)
    {
        var faulty = await InProcessDaemon.StartAsync(swarm.At("faulty"));
        await faulty.AskAsync("network", "join", await swarm.InviteAsync());
        await faulty.AskAsync("donate", "100MB", swarm.At("donation"));
        foreach (var node in swarm.Nodes) await swarm.WaitForPeersAsync(node, swarm.Nodes.Count);
        return faulty;
    }

    private static async Task<string> AddAsync(Swarm swarm, string model, int seed)
    {
        var folder = ModelFolder.Create(swarm.At($"model{seed}"), seed, Shards, 2 * ModelFolder.MiB);
        var added = await swarm.AddAsync(0, folder, model);
        Assert.Equal(Slices, added.GetProperty("model").GetProperty("slices").GetInt32());
        return folder;
    }

    private static async Task<bool> HasCopiesAsync(Swarm swarm, string model, int counted, int fetching)
    {
        var copies = (await Swarm.GetHealthAsync(swarm[0], model)).GetProperty("copies");
        return copies.GetProperty("counted").GetInt32() == counted
            && copies.GetProperty("fetching").GetInt32() == fetching;
    }

    private static async Task<JsonElement> GetDonationAsync(InProcessDaemon node) =>
        (await node.AskAsync("donations")).GetProperty("donations")[0];

    private static async Task<string> GetDonationStateAsync(InProcessDaemon node) =>
        (await GetDonationAsync(node)).GetProperty("state").GetString()!;

    private static async Task<int> GetSlicesHeldAsync(InProcessDaemon node) =>
        (await node.AskAsync("status")).GetProperty("slices_held").GetInt32();

    private static async Task<bool> HasWarningAsync(InProcessDaemon node, string text) =>
        (await node.AskAsync("status"))
        .GetProperty("warnings").EnumerateArray()
        .Any(w => w.GetString()!.Contains(text, StringComparison.Ordinal));

    private static void AssertInOrder(string log, string first, string second)
    {
        var (a, b) = (log.IndexOf(first, StringComparison.Ordinal), log.IndexOf(second, StringComparison.Ordinal));
        Assert.True(a >= 0 && a < b, $"expected '{first}' before '{second}' in\n{log}");
    }
}
