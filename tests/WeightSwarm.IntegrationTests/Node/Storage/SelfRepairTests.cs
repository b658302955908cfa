using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Storage;

/// <summary>
/// A donated copy is damaged on disk. The daemon detects it, withdraws the slice, quarantines the bad bytes and
/// downloads only the bad pieces again. Restores return correct data throughout.
/// </summary>
public sealed class SelfRepairTests(OwnerDonorAndReaderWithLargeSlices shared)
    : IClassFixture<OwnerDonorAndReaderWithLargeSlices>
{
    private const string Model = "org/model";
    private const string Shard = "model-00002-of-00003.bin";
    private const int ShardMiB = 6, Slices = 3;

    // Allows for a few kilobytes of protocol overhead and a block requested twice.
    private const int Slack = 200_000;

    // The scrub period of --pace drill, plus a sixth, plus a margin.
    private static readonly TimeSpan _scrubTimeout = TimeSpan.FromMinutes(7);

    /// <summary>
    /// All five cases share a donation. Two of them look like disk corruption; a third such case would drain it. No
    /// restore runs during the repair: as a second source, it would make BitTorrent request some blocks twice.
    /// </summary>
    [Theory]
    [InlineData("flip", "wrong", 1, 1)]
    [InlineData("hole", "hole", 2, 0)]
    [InlineData("truncate", "cut", 3, 0)]
    [InlineData("delete", "missing", 6, 0)]
    [InlineData("replace", "wrong", 6, 6)]
    public async Task DamagedCopy_IsWithdrawnFirst_AndRepairedPieceByPiece(
        string how, string fault, int bad, int quarantined)
    {
        var (swarm, model) = (shared.Swarm, $"org/{how}");
        string At(string name) => swarm.At(how, name);
        // Earlier cases leave intact slices and quarantined files behind.
        var (others, quarantinedBefore) =
            (await Swarm.CountSlicesAsync(swarm[1]), CountQuarantined(swarm.GetDonation(1)));
        var folder = await AddAsync(swarm, At("model"), model, seed: how[0]);
        Assert.Equal(others + Slices, await Swarm.CountSlicesAsync(swarm[1]));
        var received = await swarm[1].GetReceivedBytesAsync();
        var file = FindCopy(swarm, 1, Path.Combine(folder, Shard));

        await DamageAsync(how, file, At("elsewhere"));
        AssertFound(await swarm[1].RunAsync("verify", model), swarm[1], fault, bad, model);
        // The log is written asynchronously, so it can lag behind the status.
        await swarm.UntilAsync(
            async () => await Swarm.CountSlicesAsync(swarm[1]) == others + Slices
                && GroupLogLinesBySlice(swarm[1], model) is [_, ..] slices
                && slices.TrueForAll(
                    lines => lines.Any(line => line.Contains("been repaired", StringComparison.Ordinal))),
            "every slice to be held again", model);

        AssertOrder(swarm[1], model);
        var events = (await swarm[1].AskAsync("history", model, "--since", "1h")).GetProperty("events");
        Assert.Equal(
            ["copied", "repaired"],
            events.EnumerateArray().Where(item => $"{item.GetProperty("bytes")}".Length > 0)
                .Select(item => $"{item.GetProperty("kind")}"));
        Assert.True(
            quarantined == CountQuarantined(swarm.GetDonation(1)) - quarantinedBefore,
            $"{CountQuarantined(swarm.GetDonation(1))} quarantined, {quarantinedBefore} before:\n{swarm[1].Log}");
        Assert.Equal(ModelFolder.ComputeSha256(Path.Combine(folder, Shard)), ModelFolder.ComputeSha256(file));
        var extraBytes = await swarm[1].GetReceivedBytesAsync() - received - bad * ModelFolder.MiB;
        Assert.True(
            extraBytes is >= 0 and <= Slack, $"{extraBytes} bytes beyond the bad pieces were fetched:\n{swarm[1].Log}");
        Assert.Equal("present", (await GetDonationAsync(swarm[1])).GetProperty("state").GetString());

        // Kill the other source only after the third node knows that the repaired node holds every slice.
        await swarm.UntilAsync(
            async () => (await HeldSlices.GetAsync(swarm[2], model, swarm[1])).Count == Slices,
            "the third node to learn of the repaired slices", model);
        await swarm[0].KillAsync();
        await swarm[2].AskAsync("restore", model, At("after"));
        ModelFolder.AssertSame(folder, At("after"));
        Assert.Equal(0, (await swarm[1].RunAsync("verify")).ExitCode);

        await swarm[0].RestartAsync();
        foreach (var node in swarm.Nodes) await swarm.WaitForPeersAsync(node, 2);
    }

    [Fact]
    public async Task Restore_ReturnsTheOriginal_WhileAHolderHasEveryKindOfDamage()
    {
        string[] kinds = ["flip", "hole", "truncate", "delete", "replace"];
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 2, slice: "8MiB");
        await swarm.DonateAsync(1, "100MB");
        var folder = swarm.At("model");
        ModelFolder.Create(folder, seed: 1, shards: kinds.Length, ShardMiB * ModelFolder.MiB);
        await swarm.AddAsync(0, folder, Model);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        var files = Enumerable.Range(1, kinds.Length)
            .Select(n => FindCopy(swarm, 1, Path.Combine(folder, $"model-{n:00000}-of-00005.bin"))).ToList();

        foreach (var (how, file) in kinds.Zip(files)) await DamageAsync(how, file, swarm.At("elsewhere"));
        await swarm[2].AskAsync("restore", Model, swarm.At("restored"));

        ModelFolder.AssertSame(folder, swarm.At("restored"));
    }

    [Fact]
    [Trait("takes", "long")]
    public async Task FlippedBit_IsRepairedByScheduledScrub()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, slice: "8MiB");
        var folder = await AddAsync(swarm);
        var file = FindCopy(swarm, 1, Path.Combine(folder, Shard));
        Damage.Flip(file, 12345);
        await swarm.UntilAsync(
            () => Task.FromResult(swarm[1].Log.Contains("been repaired", StringComparison.Ordinal)),
            "the scrub to repair the slice", Model, _scrubTimeout);
        Assert.Equal(ModelFolder.ComputeSha256(Path.Combine(folder, Shard)), ModelFolder.ComputeSha256(file));
        AssertOrder(swarm[1]);
    }

    /// <summary>The daemon is killed between withdrawal and repair, and still downloads only the bad piece.</summary>
    [Fact]
    public async Task KilledBeforeRepair_RepairsAfterRestart()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, slice: "8MiB");
        var folder = await AddAsync(swarm);
        var file = FindCopy(swarm, 1, Path.Combine(folder, Shard));
        await swarm[0].SignalAsync("STOP");
        Damage.Flip(file, 12345);
        Assert.Equal(6, (await swarm[1].RunAsync("verify")).ExitCode);
        Assert.Equal(Slices - 1, await Swarm.CountSlicesAsync(swarm[1]));
        await swarm[1].KillAsync();
        await swarm[0].SignalAsync("CONT");
        await swarm[1].RestartAsync();
        await swarm.UntilAsync(
            async () => await Swarm.CountSlicesAsync(swarm[1]) == Slices, "all slices after the restart", Model);
        Assert.InRange(await swarm[1].GetReceivedBytesAsync(), ModelFolder.MiB, ModelFolder.MiB + Slack);
        Assert.Equal(ModelFolder.ComputeSha256(Path.Combine(folder, Shard)), ModelFolder.ComputeSha256(file));
    }

    /// <summary>A disk that corrupts three pieces within a day gets no more data.</summary>
    [Fact]
    public async Task ThreeBadPieces_DrainDonation_AndWarn()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 2, slice: "8MiB");
        var folder = await AddAsync(swarm);
        var files = Enumerable.Range(1, 3)
            .Select(n => FindCopy(swarm, 1, Path.Combine(folder, $"model-{n:00000}-of-00003.bin"))).ToList();
        foreach (var file in files) Damage.Flip(file, 4 * ModelFolder.MiB);
        Assert.Equal(6, (await swarm[1].RunAsync("verify")).ExitCode);
        Assert.Equal("draining", (await GetDonationAsync(swarm[1])).GetProperty("state").GetString());
        var status = (await swarm[1].AskAsync("status")).GetProperty("warnings").EnumerateArray();
        Assert.Contains(status, w => w.GetString()!.Contains("3 bad pieces within a day", StringComparison.Ordinal));
        await swarm[2].AskAsync("restore", Model, swarm.At("restored"));
        ModelFolder.AssertSame(folder, swarm.At("restored"));

        await swarm.DonateAsync(1, "100MB");
        Assert.Equal("present", (await GetDonationAsync(swarm[1])).GetProperty("state").GetString());
    }

    /// <summary>A corrupt file that was added in place is withdrawn but never modified.</summary>
    [Fact]
    public async Task FlippedBitInPlace_IsWithdrawnAndReported_WithoutWriting()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 2, slice: "8MiB");
        var folder = await AddAsync(swarm);
        ModelFolder.Create(swarm.At("original"), seed: 1, shards: 3, ShardMiB * ModelFolder.MiB);
        Damage.Flip(Path.Combine(folder, Shard), 4 * ModelFolder.MiB);
        var fingerprint = ModelFolder.Fingerprint(folder);
        // The monitor may have seen the modification time change. It has been reset, so the slices come back.
        RunResult? verified = null;
        await swarm.UntilAsync(
            async () => (verified = await swarm[0].RunAsync("verify", Model)).ExitCode == 6,
            "the flipped bit to be found");
        var bad = verified!.Json.GetProperty("models")[0].GetProperty("bad")[0];
        Assert.False(bad.GetProperty("mending").GetBoolean());
        Assert.Equal(Slices - 1, await Swarm.CountSlicesAsync(swarm[0]));
        var warnings = (await swarm[0].AskAsync("status")).GetProperty("warnings").EnumerateArray();
        Assert.Contains(warnings, w => w.GetString()!.Contains(Shard, StringComparison.Ordinal));
        await swarm[2].AskAsync("restore", Model, swarm.At("restored"));
        ModelFolder.AssertSame(swarm.At("original"), swarm.At("restored"));
        Assert.Equal(fingerprint, ModelFolder.Fingerprint(folder));

        // The owner restores the correct bytes and adds the folder again.
        File.Copy(Path.Combine(swarm.At("original"), Shard), Path.Combine(folder, Shard), overwrite: true);
        await swarm.AddAsync(0, folder, Model);
        Assert.Equal(Slices, await Swarm.CountSlicesAsync(swarm[0]));
        Assert.Equal(0, (await swarm[0].RunAsync("verify", Model)).ExitCode);
    }

    private static async Task<string> AddAsync(Swarm swarm)
    {
        await swarm.DonateAsync(1, "100MB");
        return await AddAsync(swarm, swarm.At("model"), Model, seed: 1);
    }

    private static async Task<string> AddAsync(Swarm swarm, string folder, string model, int seed)
    {
        ModelFolder.Create(folder, seed, shards: 3, ShardMiB * ModelFolder.MiB);
        // Use whole seconds: DateTime lacks nanosecond precision, so other times could not be restored exactly.
        File.SetLastWriteTimeUtc(Path.Combine(folder, Shard), DateTime.UnixEpoch.AddDays(20_000));
        await swarm.AddAsync(0, folder, model);
        await swarm.WaitForCopiesAsync(swarm[0], model, 2);
        return folder;
    }

    /// <summary>Finds a node's copy of a file by hash, since files of other models may have the same name.</summary>
    private static string FindCopy(Swarm swarm, int node, string original)
    {
        var hash = ModelFolder.ComputeSha256(original);
        return Directory.EnumerateFiles(
            swarm.GetDonation(node), Path.GetFileName(original), SearchOption.AllDirectories)
            .Single(path => ModelFolder.ComputeSha256(path) == hash);
    }

    private static async Task DamageAsync(string how, string file, string elsewhere)
    {
        const int at = 2 * ModelFolder.MiB;
        switch (how)
        {
            case "flip": Damage.Flip(file, at + 12345); break;
            case "hole": await Damage.PunchAsync(file, at, at); break;
            case "truncate": Damage.Truncate(file, 3 * ModelFolder.MiB); break;
            case "delete": File.Delete(file); break;
            default:
                // Replace atomically, or the daemon might find no file and have nothing to quarantine.
                var other = ModelFolder.Write(elsewhere, Shard, ShardMiB * ModelFolder.MiB, seed: 77);
                File.Move(other, file, overwrite: true);
                break;
        }
    }

    /// <summary>Asserts that the damage was found, either by <c>verify</c> or earlier by the daemon itself.</summary>
    private static void AssertFound(RunResult verified, DaemonProcess node, string fault, int bad, string model)
    {
        Assert.True(
            verified.ExitCode == 6 || GetSliceLogLines(node, model).Any(
                line => line.Contains("is withdrawn", StringComparison.Ordinal)), verified.ToString());
        var found = verified.Json.GetProperty("models")[0].GetProperty("bad").EnumerateArray().ToList();
        Assert.InRange(found.Count, 0, bad);
        foreach (var piece in found)
        {
            // The engine pads a truncated file with zeros when it reopens it.
            var seen = piece.GetProperty("fault").GetString();
            Assert.True(seen == fault || (fault is "cut" or "missing" && seen == "hole"), verified.ToString());
            Assert.Equal(Shard, piece.GetProperty("path").GetString());
            Assert.True(piece.GetProperty("mending").GetBoolean());
        }
    }

    /// <summary>
    /// Asserts that each affected slice was withdrawn, fetched and held again, in that order. An intact slice that was
    /// only suspect because of its file is not fetched.
    /// </summary>
    private static void AssertOrder(DaemonProcess node, string model = Model)
    {
        var lines = GroupLogLinesBySlice(node, model);
        Assert.NotEmpty(lines);
        foreach (var slice in lines)
        {
            int IndexOfLine(string text) => slice.ToList().FindIndex(l => l.Contains(text, StringComparison.Ordinal));
            Assert.True(
                IndexOfLine("is withdrawn") == 0 && IndexOfLine("fetched again") != 0
                && IndexOfLine("been repaired") > IndexOfLine("fetched again"),
                string.Join('\n', slice));
        }
        Assert.Contains(lines.SelectMany(l => l), line => line.Contains("fetched again", StringComparison.Ordinal));
    }

    private static List<IGrouping<string, string>> GroupLogLinesBySlice(DaemonProcess node, string model) =>
    [
        .. GetSliceLogLines(node, model)
            .GroupBy(line => line[line.IndexOf($"{model}: slice ", StringComparison.Ordinal)..].Split(' ')[2]),
    ];

    /// <summary>Returns the node's log lines about the state of a model's slices.</summary>
    private static IEnumerable<string> GetSliceLogLines(DaemonProcess node, string model) =>
        node.Log.Split('\n').Where(line => line.Contains($"{model}: slice ", StringComparison.Ordinal));

    private static int CountQuarantined(string donation)
    {
        var quarantine = Path.Combine(donation, "quarantine");
        return Directory.Exists(quarantine) ? Directory.EnumerateFiles(quarantine).Count() : 0;
    }

    private static async Task<System.Text.Json.JsonElement> GetDonationAsync(DaemonProcess node) =>
        (await node.AskAsync("donations")).GetProperty("donations")[0];
}
