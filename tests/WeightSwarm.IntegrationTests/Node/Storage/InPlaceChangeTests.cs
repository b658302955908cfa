using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Storage;

/// <summary>The owner modifies files that are served in place.</summary>
public sealed class InPlaceChangeTests(OwnerDonorAndReader shared) : IClassFixture<OwnerDonorAndReader>
{
    private const string Model = "org/model";
    private const string Second = "model-00002-of-00003.bin";
    private const int ShardMiB = 3, Slices = 3 * ShardMiB + 2;

    /// <summary>Well below the one-minute interval at which file stamps are polled anyway.</summary>
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData("edit", 1)]
    [InlineData("truncate", 2)]
    [InlineData("append", 3)]
    [InlineData("delete", 4)]
    [InlineData("replace", 5)]
    public async Task ChangedFile_IsWithdrawn_AndServedAgainWhenItIsBack(string how, int seed)
    {
        var (swarm, model) = (shared.Swarm, $"org/{how}");
        string At(string name) => swarm.At(how, name);
        var (folder, original) = (CreateModel(At("model"), seed), CreateModel(At("original"), seed));
        var file = Path.Combine(folder, Second);
        // An edit must change the timestamp, however coarse the clock.
        File.SetLastWriteTimeUtc(file, DateTime.UnixEpoch.AddDays(20_000));
        // Earlier cases leave intact slices behind.
        var others = await Swarm.CountSlicesAsync(swarm[0]);
        Assert.Equal(others, await Swarm.CountSlicesAsync(swarm[1]));
        await swarm.AddAsync(0, folder, model);
        await swarm.WaitForCopiesAsync(swarm[0], model, 2);
        Assert.Equal(others + Slices, await Swarm.CountSlicesAsync(swarm[0]));

        var aside = At("aside");
        Change(how, file, aside);
        File.Delete(Path.Combine(folder, "notes", "empty"));
        var fingerprint = ModelFolder.Fingerprint(folder);
        await WaitForSlicesHeldAsync(swarm, others + Slices - ShardMiB, model);
        // A replaced file of the same size is named only once it has been read again.
        await swarm.UntilAsync(
            async () => (await GetWarningsAsync(swarm)).Contains(Second, StringComparison.Ordinal),
            $"a warning about {Second}", model, _timeout);
        Assert.Contains("folder-changed", await swarm.GetProblemsAsync(0));

        // The other copy is still served, and the modified file is not.
        Assert.Equal(others + Slices, await Swarm.CountSlicesAsync(swarm[1]));
        await swarm[2].AskAsync("restore", model, At("restored"));
        ModelFolder.AssertSame(original, At("restored"));
        Assert.Equal(fingerprint, ModelFolder.Fingerprint(folder));

        File.Create(Path.Combine(folder, "notes", "empty")).Dispose();
        UndoChange(how, file, aside, original);
        // The empty file is new, but that alone does not withdraw a slice.
        if (how is "append" or "truncate") await swarm.AddAsync(0, folder, model);
        await WaitForSlicesHeldAsync(swarm, others + Slices, model);
        await swarm.UntilAsync(
            async () => !(await swarm.GetProblemsAsync(0)).Contains("folder-changed"), "the warning to clear", model);
        ModelFolder.AssertSame(original, folder);
    }

    [Fact]
    public async Task ShiftedTimestamps_AreReverified_AndNothingIsLost()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1);
        var folder = CreateModel(swarm.At("model"), seed: 1);
        await swarm.AddAsync(0, folder, Model);
        await swarm[0].KillAsync();
        foreach (var file in Directory.GetFiles(folder))
            File.SetLastWriteTimeUtc(file, File.GetLastWriteTimeUtc(file).AddHours(1));
        await swarm[0].RestartAsync();
        Assert.Equal(Slices, await Swarm.CountSlicesAsync(swarm[0]));
        await swarm[0].WaitForLogAsync("have new timestamps but the same contents");
        await swarm[0].AskAsync("restore", Model, swarm.At("restored"));
        ModelFolder.AssertSame(folder, swarm.At("restored"));
        Assert.DoesNotContain("folder-changed", await swarm.GetProblemsAsync(0));
    }

    [Fact]
    public async Task FileChangedWhileStopped_IsNotServedAfterRestart()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1);
        var folder = CreateModel(swarm.At("model"), seed: 1);
        await swarm.AddAsync(0, folder, Model);
        await swarm[0].KillAsync();
        var file = Path.Combine(folder, Second);
        File.Move(file, swarm.At("aside"));
        await swarm[0].RestartAsync();
        await WaitForSlicesHeldAsync(swarm, Slices - ShardMiB);
        File.Move(swarm.At("aside"), file);
        await WaitForSlicesHeldAsync(swarm, Slices);
        Directory.Move(folder, swarm.At("moved"));
        await WaitForSlicesHeldAsync(swarm, 0);
        Assert.False(Directory.Exists(folder));
        Directory.Move(swarm.At("moved"), folder);
        await WaitForSlicesHeldAsync(swarm, Slices);
    }

    private static string CreateModel(string folder, int seed) =>
        ModelFolder.Create(folder, seed, shards: 3, ShardMiB * ModelFolder.MiB);

    /// <summary>Flips the file's last bit, and gives it a new timestamp.</summary>
    private static void Edit(string file)
    {
        using var stream = new FileStream(file, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        stream.Position = stream.Length - 1;
        var last = stream.ReadByte();
        stream.Position--;
        stream.WriteByte((byte)(last ^ 1));
    }

    private static void Change(string how, string file, string aside)
    {
        switch (how)
        {
            case "edit": Edit(file); break;
            case "truncate": Truncate(file, 1000); break;
            case "append": File.AppendAllText(file, "more"); break;
            case "delete": File.Move(file, aside); break;
            default:
                File.Move(file, aside);
                ModelFolder.Write(Path.GetDirectoryName(file)!, Second, ShardMiB * ModelFolder.MiB, seed: 77);
                break;
        }
    }

    /// <summary>
    /// Restores the file exactly if possible. Otherwise restores only its bytes, and the owner must run <c>add</c>
    /// again.
    /// </summary>
    private static void UndoChange(string how, string file, string aside, string original)
    {
        // The new timestamp does not matter once the contents are right.
        if (how == "edit") Edit(file);
        else if (how is "delete" or "replace") File.Move(aside, file, overwrite: true);
        if (how == "append") Truncate(file, ShardMiB * ModelFolder.MiB);
        if (how == "truncate") File.Copy(Path.Combine(original, Second), file, overwrite: true);
    }

    private static void Truncate(string file, long bytes)
    {
        using var stream = new FileStream(file, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        stream.SetLength(bytes);
    }

    private static Task WaitForSlicesHeldAsync(Swarm swarm, int slices, string model = Model) => swarm.UntilAsync(
        async () => await Swarm.CountSlicesAsync(swarm[0]) == slices, $"{slices} slices in place", model, _timeout);

    private static async Task<string> GetWarningsAsync(Swarm swarm)
    {
        var warnings = (await swarm[0].AskAsync("status")).GetProperty("warnings");
        return string.Join('\n', warnings.EnumerateArray().Select(warning => warning.GetString()));
    }
}
