using System.Net;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Export.Endpoint;

/// <summary>
/// Node 0 has two models in a network that wants one copy. Node 1 serves them to readers from a donation with room for
/// only one.
/// </summary>
public sealed class ReadThroughCacheTests
{
    private const string Weights = "w.bin";
    private const int Slices = 3;

    private static readonly HttpClient _client = new(new SocketsHttpHandler { UseProxy = false });

    [Fact]
    public async Task CachedModel_SurvivesARestartAndAPause_ThenIsEvictedForTheNext()
    {
        await using var swarm = await StartWithCachedModelAsync("real");
        await swarm[1].TerminateAsync(TimeSpan.FromMinutes(1));
        await swarm[1].RestartAsync();
        await swarm.WaitForCopiesAsync(swarm[1], "org/b", 1);
        await WaitForSlicesAsync(swarm, held: 0, cached: Slices);

        await swarm[1].AskAsync("pause", "1h");
        await AssertLoadsAsync(swarm, "a");
        Assert.Contains("weightswarm resume", await GetErrorAsync(swarm, "b", HttpStatusCode.ServiceUnavailable));
        await swarm[1].AskAsync("resume");

        await AssertLoadsAsync(swarm, "b");
        Assert.Equal(0, await Swarm.CountSlicesAsync(swarm[1]));
        await swarm[1].AskAsync("pin", "org/b");
        await swarm.WaitForCopiesAsync(swarm[0], "org/b", 2);
    }

    [Fact]
    [Trait("takes", "long")]
    public async Task CachedModel_WhoseHolderIsCorrupt_IsNotEvicted()
    {
        await using var swarm = await StartWithCachedModelAsync("real");
        var path = swarm.At("a", Weights);
        var (original, modified) = (File.ReadAllBytes(path), File.GetLastWriteTimeUtc(path));
        File.WriteAllBytes(path, new byte[original.Length]);
        File.SetLastWriteTimeUtc(path, modified);

        // The read either fails, or reuses the one free slice of space by evicting what it has already sent.
        await Record.ExceptionAsync(() => _client.GetByteArrayAsync(GetUrl(swarm, "b")));

        Assert.DoesNotContain("org/a: evicted", swarm[1].Log);
        await swarm[0].KillAsync();
        Assert.Equal(original, await _client.GetByteArrayAsync(GetUrl(swarm, "a")));
    }

    [Fact]
    [Trait("takes", "long")]
    public async Task CachedModel_BecomesACopy_WhenItsHolderVanishes()
    {
        await using var swarm = await StartWithCachedModelAsync("drill");
        await swarm[1].KillAsync();
        await swarm[0].KillAsync();

        await swarm[1].RestartAsync();

        await WaitForSlicesAsync(swarm, held: Slices, cached: 0);
        await AssertLoadsAsync(swarm, "a");
    }

    [Fact]
    [Trait("takes", "long")]
    public async Task CachedModel_IsEvictedForAPinnedModel()
    {
        await using var swarm = await StartWithCachedModelAsync("real");

        await swarm[1].AskAsync("pin", "org/b");

        await swarm.WaitForCopiesAsync(swarm[0], "org/b", 2);
    }

    [Fact]
    [Trait("takes", "long")]
    public async Task CachedModel_DoesNotDelayEndingADonation()
    {
        await using var swarm = await StartWithCachedModelAsync("real");

        await swarm[1].AskAsync("donate", "0", swarm.GetDonation(1));

        await swarm.UntilAsync(
            async () => (await swarm[1].AskAsync("donations")).GetProperty("donations").GetArrayLength() == 0,
            "the donation to be returned");
    }

    [Fact]
    [Trait("takes", "long")]
    public async Task CachedModel_IsEvictedForAnAddFromTheHub()
    {
        await using var swarm = await StartWithCachedModelAsync("real");
        ModelFolder.Write(swarm.At("new"), Weights, 12 * ModelFolder.MiB, seed: 3);
        await using var hub = await HubUnderTest.StartAsync(new HubRepository("org/new", swarm.At("new")));

        await swarm[1].AskAsync("add", "org/new", "--hub", hub.Url, "--licence", "MIT");

        Assert.InRange(await Swarm.CountCachedSlicesAsync(swarm[1]), 0, 1);
    }

    [Fact]
    [Trait("takes", "long")]
    public async Task ParallelReads_LargerThanTheDonation_AllFinish()
    {
        await using var swarm = await StartWithCachedModelAsync("real");
        var files = Enumerable.Range(0, 5).Select(
            n => ModelFolder.Write(swarm.At("c"), $"{n}.bin", 10 * ModelFolder.MiB, seed: 3 + n)).ToList();
        await swarm.AddAsync(0, swarm.At("c"), "org/c");
        await swarm.WaitForCopiesAsync(swarm[1], "org/c", 1);

        await Task.WhenAll(files.Select(path => AssertLoadsAsync(swarm, "c", Path.GetFileName(path))));
    }

    private static async Task<Swarm> StartWithCachedModelAsync(string timings)
    {
        var swarm = await Swarm.StartAsync(nodes: 2, copies: 1, slice: "4MiB", timings: timings);
        try
        {
            foreach (var (name, seed) in new[] { ("a", 1), ("b", 2) })
            {
                ModelFolder.Write(swarm.At(name), Weights, Slices * 4 * ModelFolder.MiB, seed);
                await swarm.AddAsync(0, swarm.At(name), $"org/{name}");
                await swarm.WaitForCopiesAsync(swarm[1], $"org/{name}", 1);
            }
            Assert.Matches(
                @"must fetch org/a \(12\.6 MB\) into donated space.*weightswarm donate SIZE",
                await GetErrorAsync(swarm, "a", HttpStatusCode.InsufficientStorage));
            await swarm.DonateAsync(1, "18MiB");
            await AssertLoadsAsync(swarm, "a");
            await WaitForSlicesAsync(swarm, held: 0, cached: Slices);
            return swarm;
        }
        catch
        {
            await swarm.DisposeAsync();
            throw;
        }
    }

    private static Task WaitForSlicesAsync(Swarm swarm, int held, int cached) => swarm.UntilAsync(
        async () =>
        {
            var donation = (await swarm[1].AskAsync("donations")).GetProperty("donations")[0];
            return donation.GetProperty("slices_cached").GetInt32() == cached
                && donation.GetProperty("slices_held").GetInt32() == held
                && await Swarm.CountSlicesAsync(swarm[1]) == held;
        },
        $"{held} held and {cached} cached slices");

    /// <summary>Loads a file and retries on status 429, which a slow machine can cause.</summary>
    private static Task AssertLoadsAsync(Swarm swarm, string name, string file = Weights) => swarm.UntilAsync(
        async () =>
        {
            using var response = await _client.GetAsync(GetUrl(swarm, name, file));
            if (response.StatusCode == HttpStatusCode.TooManyRequests) return false;
            response.EnsureSuccessStatusCode();
            Assert.Equal(File.ReadAllBytes(swarm.At(name, file)), await response.Content.ReadAsByteArrayAsync());
            return true;
        },
        $"{file} of org/{name} to load");

    private static async Task<string> GetErrorAsync(Swarm swarm, string name, HttpStatusCode status)
    {
        using var response = await _client.GetAsync(GetUrl(swarm, name));
        Assert.Equal(status, response.StatusCode);
        return await response.Content.ReadAsStringAsync();
    }

    private static string GetUrl(Swarm swarm, string name, string file = Weights) =>
        $"http://127.0.0.1:{swarm[1].HttpPort}/org/{name}/resolve/main/{file}";
}
