using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>Every source of a commit gives the same model, with all its files, and no damaged source does.</summary>
public sealed class ExactReleasePropertyTests(ITestOutputHelper output)
{
    [Fact]
    public Task GeneratedRepositories_ArePreservedExactly() => RunAsync(firstSeed: 1, seeds: 6);

    [Fact]
    [Trait("takes", "soak")]
    public Task ManyGeneratedRepositories_ArePreservedExactly() => RunAsync(firstSeed: 7, seeds: 100);

    private async Task RunAsync(int firstSeed, int seeds)
    {
        // In separate networks, no source can join the entry of another instead of making its own.
        await using var fromHub = await Swarm.StartAsync(nodes: 1, copies: 1);
        await using var fromCache = await Swarm.StartAsync(nodes: 1, copies: 1);
        await using var fromClone = await Swarm.StartAsync(nodes: 1, copies: 1);
        await using var fromFolder = await Swarm.StartAsync(nodes: 1, copies: 1);
        await using var hub = await HubUnderTest.StartAsync();
        await fromHub.DonateAsync(0, "200MB");
        foreach (var seed in Enumerable.Range(firstSeed, seeds))
        {
            output.WriteLine($"seed {seed}");
            var (random, name) = (new Random(seed), $"org/m{seed}");
            var repository = GeneratedRepository.Create(name, fromHub.At($"m{seed}"), random);
            hub.Add(repository);
            await fromHub[0].AskAsync("add", name, "--hub", hub.Url);
            var expected = await CheckAsync(fromHub, repository);

            foreach (var (swarm, command, folder) in new[]
            {
                (fromCache, "adopt", repository.ToCache(fromCache.At("cache"))),
                (fromClone, "add", repository.ToClone(fromClone.At($"m{seed}"))),
                (fromFolder, "add", repository.ToLocalFolder(fromFolder.At($"org--m{seed}"))),
            })
            {
                foreach (var stray in new[] { ".some-tool", ".env.local", "desktop.ini" })
                    GeneratedRepository.Write(folder, stray, "not in the commit");
                // A damaged card or index is rejected too, but possibly for its syntax.
                var path = random.GetItems<string>(
                    [.. repository.Paths.Where(p => repository.Read(p).Length is 40 or > 10_000)], 1)[0];
                var fromEnd = random.Next(1, repository.Read(path).Length / 2);
                FlipBit(folder, path, fromEnd);
                (await swarm[0].RunAsync(command, folder)).Failed(6, "checksum-mismatch", path);
                Assert.Equal(3, (await swarm[0].RunAsync("show", $"{name}@{repository.Commit}")).ExitCode);

                FlipBit(folder, path, fromEnd);
                await swarm[0].AskAsync(command, folder);
                Assert.Equal(expected, await CheckAsync(swarm, repository));
            }
        }
    }

    /// <summary>Checks that the model is complete and restores every file, and returns its info-hash.</summary>
    private static async Task<string?> CheckAsync(Swarm swarm, HubRepository repository)
    {
        await swarm[0].AssertRestoresAsync(repository.Name, repository.Folder);
        var model = (await swarm[0].AskAsync("show", repository.Name)).GetProperty("model");
        Assert.False(model.GetProperty("incomplete").GetBoolean());
        return model.GetProperty("info_hash_v2").GetString();
    }

    // Bit rot keeps the modification time.
    private static void FlipBit(string folder, string path, int fromEnd)
    {
        using (var file = File.OpenHandle(
            Path.Combine(folder, path), FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite))
        {
            var (written, offset) = (File.GetLastWriteTimeUtc(file), RandomAccess.GetLength(file) - fromEnd);
            var one = new byte[1];
            RandomAccess.Read(file, one, offset);
            one[0] ^= 1;
            RandomAccess.Write(file, one, offset);
            File.SetLastWriteTimeUtc(file, written);
        }
        GeneratedRepository.WaitUntilClosed(folder);
    }
}
