using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Folders;

/// <summary>Models stored by other tools are shared in place for as long as their files exist.</summary>
public sealed class AdoptTests
{
    private const string Commit = "5fa94bdc1dc1f1b2c0e8d1c8e4a0e5a7d8b1c2d3";

    [Fact]
    public async Task Adopt_HuggingFaceCacheModel_IsSharedInPlace_AndRestoredElsewhere()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2);
        var snapshot = ToolStores.Hub(
            swarm.At("hub"), "org/m", Commit,
            [("w.bin", RandomBytes(3 * ModelFolder.MiB, 1)), ("README.md", "---\nlicense: mit\n---\n"u8.ToArray())]);
        var before = ModelFolder.Fingerprint(swarm.At("hub"));

        Assert.Equal("missing", (await ScanAsync(swarm, 0)).GetProperty("standing").GetString());
        Assert.Equal(0, await Swarm.CountSlicesAsync(swarm[0]));
        var model = (await AdoptAsync(swarm, 0, "adopt", "org/m")).GetProperty("models")[0].GetProperty("model");
        Assert.Equal("org/m", model.GetProperty("name").GetString());
        Assert.Equal(Commit, model.GetProperty("revision").GetString());
        Assert.Equal("shared", (await ScanAsync(swarm, 0)).GetProperty("standing").GetString());

        await swarm.WaitForCopiesAsync(swarm[1], "org/m", 1);
        var seen = await ScanAsync(swarm, 1);
        Assert.Equal(("few", 1), (seen.GetProperty("standing").GetString(), seen.GetProperty("copies").GetInt32()));
        await swarm[1].AskAsync("restore", "org/m", swarm.At("copy"));
        ModelFolder.AssertSame(snapshot, swarm.At("copy"));
        Assert.Equal(before, ModelFolder.Fingerprint(swarm.At("hub")));
    }

    [Fact]
    public async Task Adopt_CataloguedOllamaBlob_JoinsTheEntry_AndIsWithdrawnWhenDeleted()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2);
        var weights = RandomBytes(3 * ModelFolder.MiB, 2);
        ToolStores.Write(swarm.At("folder", "Tiny-Q4.bin"), weights);
        await swarm.AddAsync(0, swarm.At("folder"), "org/Tiny");
        ToolStores.Ollama(
            swarm.At("hub"), "registry.ollama.ai/library/tiny/latest", ("model", weights),
            ("params", "{}"u8.ToArray()));
        await swarm.WaitForCopiesAsync(swarm[1], "org/Tiny", 1);

        var joined = (await AdoptAsync(swarm, 1, "adopt", "ollama/tiny")).GetProperty("models")[0];
        Assert.True(joined.GetProperty("existing").GetBoolean());
        Assert.Equal("org/Tiny", joined.GetProperty("model").GetProperty("name").GetString());
        await swarm.WaitForCopiesAsync(swarm[0], "org/Tiny", 2);

        // Ollama updates the timestamps of the blobs it uses.
        var blob = ToolStores.OllamaBlob(swarm.At("hub"), weights);
        File.SetLastWriteTimeUtc(blob, DateTime.UnixEpoch);
        await swarm.UntilAsync(
            () => Task.FromResult(swarm[1].Log.Contains("are unchanged; still serving them", StringComparison.Ordinal)),
            "the touched file to be recognised", "org/Tiny");
        Assert.True(await Swarm.CountSlicesAsync(swarm[1]) > 0);
        File.Delete(blob);
        await swarm.UntilAsync(
            async () => await Swarm.CountSlicesAsync(swarm[1]) == 0
                && (await swarm[1].AskAsync("status")).GetProperty("warnings").ToString()
                    .Contains($"{blob} is gone", StringComparison.Ordinal),
            "the model to be withdrawn, with a warning", "org/Tiny");
        Assert.Equal("model.gguf", (await ScanAsync(swarm, 1)).GetProperty("missing")[0].GetString());
        await swarm[1].AskAsync("unshare", "org/Tiny");
        Assert.Empty(Directory.EnumerateFileSystemEntries(Path.Combine(swarm[1].State, "adopted")));
    }

    [Fact]
    public async Task Adopt_PartOfACataloguedModel_SharesTheSlicesItCovers()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3);
        var weights = RandomBytes(5 * ModelFolder.MiB, 3);
        ToolStores.Write(swarm.At("folder", "other.bin"), RandomBytes(ModelFolder.MiB / 2, 4));
        var original = swarm.At("folder", "w.bin");
        ToolStores.Write(original, weights);
        await swarm.AddAsync(0, swarm.At("folder"), "org/m");
        ToolStores.Hub(swarm.At("hub"), "org/m", Commit, [("w.bin", weights)], "other.bin");
        await swarm.WaitForCopiesAsync(swarm[1], "org/m", 1);

        Assert.True((await ScanAsync(swarm, 1)).GetProperty("is_part").GetBoolean());
        await AdoptAsync(swarm, 1, "adopt", "org/m");
        Assert.True(await Swarm.CountSlicesAsync(swarm[1]) > 0);
        Assert.Equal("shared", (await ScanAsync(swarm, 1)).GetProperty("standing").GetString());

        // After the deletion, only the two nodes together have the complete model.
        await swarm.WaitForCopiesAsync(swarm[2], "org/m", 1);
        File.Delete(original);
        await swarm.UntilAsync(
            async () => (await Swarm.GetHealthAsync(swarm[2], "org/m")).GetProperty("slices_below_target")
                .GetInt32() > 0
                && await Swarm.CountSlicesAsync(swarm[0]) <= 1, "the first node to withdraw the file", "org/m");
        await swarm[1].TerminateAsync(TimeSpan.FromSeconds(30));
        await swarm[1].RestartAsync();
        await swarm.UntilAsync(
            async () => await Swarm.CountSlicesAsync(swarm[1]) > 0, "the partial copy to be held again", "org/m");
        Assert.Equal("shared", (await ScanAsync(swarm, 1)).GetProperty("standing").GetString());
    }

    [NamespaceFact]
    public async Task Adopt_PartOfACataloguedModel_RejectsFilesCallerCannotRead()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2);
        File.SetUnixFileMode(swarm.At(), (UnixFileMode)0b111_101_101);
        var weights = RandomBytes(5 * ModelFolder.MiB, 5);
        ToolStores.Write(swarm.At("folder", "README.md"), RandomBytes(ModelFolder.MiB / 2, 6));
        ToolStores.Write(swarm.At("folder", "w.bin"), weights);
        await swarm.AddAsync(0, swarm.At("folder"), "org/m");
        var snapshot = ToolStores.Hub(swarm.At("hub"), "org/m", Commit, [("w.bin", weights)], "README.md");
        File.SetUnixFileMode(Path.Combine(snapshot, "w.bin"), UnixFileMode.UserRead);
        await swarm.WaitForCopiesAsync(swarm[1], "org/m", 1);

        // The group grants access to the control socket. The capability lets the command see more than its user may.
        var result = await RunResult.RunAsync("setpriv", [
            "--reuid=65534", "--regid=65534", "--groups=0", "--inh-caps=+dac_read_search",
            "--ambient-caps=+dac_read_search", "env", $"HF_HUB_CACHE={swarm.At("hub")}", ProgramUnderTest.Path,
            "--state", swarm[1].State, "adopt", "org/m",
        ]);

        Assert.Contains("is not readable by user 65534", result.Output + result.Error, StringComparison.Ordinal);
        Assert.Equal(5, result.ExitCode);
        Assert.Equal(0, await Swarm.CountSlicesAsync(swarm[1]));
    }

    private static async Task<JsonElement> ScanAsync(Swarm swarm, int node) =>
        Assert.Single((await AdoptAsync(swarm, node, "adopt", "--scan")).GetProperty("models").EnumerateArray());

    /// <summary>Runs a command with HF_HUB_CACHE set to the "hub" folder.</summary>
    private static async Task<JsonElement> AdoptAsync(Swarm swarm, int node, params string[] command) =>
        (await CommandLineUnderTest.RunAsync(
            ["--state", swarm[node].State, "--json", .. command],
            name => name == "HF_HUB_CACHE" ? swarm.At("hub") : null)).Succeeded().Json;

    private static byte[] RandomBytes(int count, int seed)
    {
        var bytes = new byte[count];
        new Random(seed).NextBytes(bytes);
        return bytes;
    }
}
