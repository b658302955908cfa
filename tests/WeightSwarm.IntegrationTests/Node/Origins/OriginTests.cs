using System.Text.Json;
using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Origins;

/// <summary>A model's origin is one more source of data, but never counts as a copy.</summary>
public sealed class OriginTests
{
    private const string Model = "org/model";
    private const string Shard = "model-00002-of-00003.bin";

    [Fact]
    public async Task ModelWithoutHolders_IsLost_AndIsFetchedFromOrigin()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1);
        await using var origin = await StartOriginAsync(swarm, Misbehaviours.FromName("redirects"));
        await AddAndLoseAsync(swarm, origin);
        var health = await Swarm.GetHealthAsync(swarm[1], Model);
        Assert.Equal("lost", health.GetProperty("risk").GetString());
        Assert.Equal(0, health.GetProperty("copies").GetProperty("counted").GetInt32());
        Assert.Equal($"{origin.Url}", (await ShowModelAsync(swarm)).GetProperty("origin").GetString());
        Assert.StartsWith(
            "available", (await swarm[1].AskAsync("why", Model)).GetProperty("origin_state").GetString(),
            StringComparison.Ordinal);
        Assert.Empty(origin.Log);

        await swarm.DonateAsync(1, "100MB");
        await swarm.WaitForCopiesAsync(swarm[1], Model, 1);

        await swarm[1].AskAsync("restore", Model, swarm.At("restored"));
        ModelFolder.AssertSame(swarm.At("origin"), swarm.At("restored"));
        Assert.Empty((await swarm[1].AskAsync("status")).GetProperty("warnings").EnumerateArray());
    }

    [Fact]
    public async Task Restore_WithoutHolders_UsesOrigin_ExceptInDrill()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1, start: DaemonStart.ShortTimeouts);
        await using var origin = await StartOriginAsync(swarm, Misbehaviours.FromName("truncates"));
        await AddAndLoseAsync(swarm, origin);

        var drill = await swarm[0].RunAsync("restore", Model, "--drill");
        Assert.True(drill.ExitCode == 7, drill.ToString());
        Assert.Empty(origin.Log);
        await swarm[0].AskAsync("restore", Model, swarm.At("restored"));
        ModelFolder.AssertSame(swarm.At("origin"), swarm.At("restored"));
        Assert.Equal(0, await Swarm.CountSlicesAsync(swarm[0]));
    }

    [Fact]
    public async Task Origin_WithWrongBytes_CausesWarning_AndSliceIsNeverHeld()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1, slice: "8MiB");
        await using var origin = await StartOriginAsync(swarm, Misbehaviours.WrongBytes(Shard, 1_500_000));
        await AddAndLoseAsync(swarm, origin);

        await swarm.DonateAsync(1, "100MB");
        await swarm.UntilAsync(
            async () => (await swarm[1].AskAsync("status")).GetProperty("warnings").EnumerateArray()
                .Any(w => w.GetString()!.Contains("failed its hash check", StringComparison.Ordinal)), "a warning",
                Model);
        var requests = origin.Log.Count(line => line.Contains(Shard, StringComparison.Ordinal));
        await swarm.UntilAsync(
            async () => (await swarm[1].AskAsync("status")).GetProperty("slices_fetching").GetInt32() == 0,
            "the fetch to be cancelled", Model);

        Assert.Equal(0, await Swarm.CountSlicesAsync(swarm[1]));
        Assert.InRange(
            origin.Log.Count(line => line.Contains(Shard, StringComparison.Ordinal)), requests, requests + 4);
        Assert.StartsWith(
            "not used for", (await swarm[1].AskAsync("why", Model)).GetProperty("origin_state").GetString(),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Restore_WithTwoHolders_DoesNotContactOrigin()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 2);
        await using var origin = await StartOriginAsync(swarm, Misbehaviours.FromName("none"));
        await swarm.AddAsync(0, GetModelFolder(swarm), Model, "--origin", origin.Url);
        await swarm.DonateAsync(1, "100MB");
        await swarm.WaitForCopiesAsync(swarm[2], Model, 2);
        var requests = origin.Log.Count;

        await swarm[2].AskAsync("restore", Model, swarm.At("restored"));

        ModelFolder.AssertSame(swarm.At("origin"), swarm.At("restored"));
        Assert.Equal(requests, origin.Log.Count);
    }

    [Fact]
    public async Task OneFastHolder_SparesTheOrigin_InARestoreAsInACopy()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        await using var origin = await StartOriginAsync(swarm, Misbehaviours.FromName("none"));
        await swarm.AddAsync(0, GetModelFolder(swarm), Model, "--origin", origin.Url);
        await swarm.WaitForCopiesAsync(swarm[1], Model, 1);

        await swarm[1].AskAsync("restore", Model, swarm.At("restored"));
        await swarm.DonateAsync(1, "100MB");
        await swarm.WaitForCopiesAsync(swarm[1], Model, 2);

        ModelFolder.AssertSame(swarm.At("origin"), swarm.At("restored"));
        Assert.Empty(origin.Log);
    }

    /// <summary>The holders alone would need more than two minutes for each of the two downloads.</summary>
    [Fact]
    public async Task TwoSlowHolders_DoNotHideTheOrigin()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 3);
        await using var origin = await StartOriginAsync(swarm, Misbehaviours.FromName("none"));
        await swarm.AddAsync(0, GetModelFolder(swarm), Model, "--origin", origin.Url);
        await swarm.DonateAsync(1, "100MB");
        await swarm.WaitForCopiesAsync(swarm[2], Model, 2);
        await swarm[0].AskAsync("limits", "set", "--up", "20kB");
        await swarm[1].AskAsync("limits", "set", "--up", "20kB");

        var requests = origin.Log.Count;
        await swarm[2].AskAsync("restore", Model, swarm.At("restored"));
        Assert.NotEqual(requests, origin.Log.Count);

        requests = origin.Log.Count;
        await swarm.DonateAsync(2, "100MB");
        await swarm.WaitForCopiesAsync(swarm[2], Model, 3);
        Assert.NotEqual(requests, origin.Log.Count);
    }

    /// <summary>The seeder never pauses, and alone would need more than twice its head start.</summary>
    [Fact]
    public async Task SlowSeeder_DoesNotHideTheOrigin_FromAVisitorOrAMirror()
    {
        await using Swarm swarm = await Swarm.StartAsync(nodes: 1, copies: 1),
            mirror = await Swarm.StartAsync(nodes: 1, copies: 1);
        var folder = ModelFolder.Create(swarm.At("origin"), seed: 4, shards: 3, 6 * ModelFolder.MiB);
        await using var origin = await HubUnderTest.StartAsync(new HubRepository(Model, folder));
        await using var site = await MirroredSite.StartAsync();
        await swarm.DonateAsync(0, "100MB");
        await swarm[0].AskAsync("add", Model, "--hub", origin.Url);
        await swarm[0].AskAsync("limits", "set", "--up", "500kB");
        site.Publish(swarm);
        int CountDownloads() => origin.Log.Count(line => line.StartsWith("signed ", StringComparison.Ordinal));

        var requests = CountDownloads();
        await mirror[0].AskAsync("restore", Model, swarm.At("restored"), "--from", site.Url);
        Assert.NotEqual(requests, CountDownloads());

        requests = CountDownloads();
        await mirror.DonateAsync(0, "100MB");
        await mirror[0].AskAsync("follow", site.Url, "--budget", "50MB");
        await mirror.WaitForCopiesAsync(mirror[0], Model, 1);
        Assert.NotEqual(requests, CountDownloads());
    }

    private static string GetModelFolder(Swarm swarm) => swarm.At("model");

    /// <summary>Starts an origin server with the same files as the folder to be added.</summary>
    private static Task<OriginUnderTest> StartOriginAsync(Swarm swarm, Misbehaviour misbehave)
    {
        ModelFolder.Create(GetModelFolder(swarm), seed: 4, shards: 3, 2 * ModelFolder.MiB);
        var folder = ModelFolder.Create(swarm.At("origin"), seed: 4, shards: 3, 2 * ModelFolder.MiB);
        return OriginUnderTest.StartAsync(
            path => File.Exists(Path.Combine(folder, path)) ? File.ReadAllBytes(Path.Combine(folder, path)) : null,
            misbehave);
    }

    /// <summary>Catalogues the model on the first node, and deletes its files there.</summary>
    private static async Task AddAndLoseAsync(Swarm swarm, OriginUnderTest origin)
    {
        await swarm.AddAsync(0, GetModelFolder(swarm), Model, "--origin", origin.Url);
        var last = swarm.Nodes[^1];
        // A node also counts no copy before the first holding has reached it.
        await swarm.WaitForCopiesAsync(last, Model, 1);
        Directory.Delete(GetModelFolder(swarm), recursive: true);
        await swarm.UntilAsync(
            async () => await Swarm.CountSlicesAsync(swarm[0]) == 0
                && (await Swarm.GetHealthAsync(last, Model)).GetProperty("copies").GetProperty("counted")
                    .GetInt32() == 0,
            "the loss to be seen", Model);
    }

    private static async Task<JsonElement> ShowModelAsync(Swarm swarm) =>
        (await swarm[1].AskAsync("show", Model)).GetProperty("model");
}
