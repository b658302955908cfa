using System.Text.Json;
using WeightSwarm.IntegrationTests.Node.Origins;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>Changes at a model's origin are detected and reported, and raise its target number of copies.</summary>
public sealed class OriginMonitorTests
{
    private static readonly DaemonStart _withLocalOrigins = new() { Options = ["--local-origins"] };

    [Fact]
    public async Task ModelDeletedFromHub_IsListedFirst_AndGetsAnotherCopy()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1, start: _withLocalOrigins);
        var (doomed, kept) = (CreateRepository(swarm, "org/Doomed", 1), CreateRepository(swarm, "org/Kept", 2));
        await using var hub = await HubUnderTest.StartAsync(doomed, kept);
        await AddAsync(swarm, hub, doomed, kept);
        // This node does not check origins itself and relies on the other node's reports.
        await swarm.AddNodesAsync(1);
        await swarm.JoinAsync([swarm[1]]);
        await WaitForOriginStateAsync(swarm, 1, doomed.Name, "there");
        await WaitForOriginStateAsync(swarm, 1, kept.Name, "there");

        hub.Remove(doomed.Name);
        await WaitForOriginStateAsync(swarm, 1, doomed.Name, "gone");
        await swarm.DonateAsync(1, "100MB");
        await swarm.WaitForCopiesAsync(swarm[1], doomed.Name, 2);
        var text = (await CommandLineUnderTest.RunAsync(["--state", swarm[1].State, "health"])).Succeeded().Output;
        Assert.Matches(
            @"^.*\nModels that would survive .*\n\norg/Doomed is gone from 127.0.0.1, first noticed .*\. "
            + @"The network now aims for 2 copies instead of 1\.\n\n"
            + @"MODEL.*ORIGIN.*\norg/Doomed +2 of 2 +safe +gone .*\norg/Kept +\d of 1 +safe +there ", text);
        using var web = new HttpClient();
        Assert.Contains(
            "This model is gone from 127.0.0.1",
            await web.GetStringAsync(new Uri($"http://127.0.0.1:{swarm[1].HttpPort}/")),
            StringComparison.Ordinal);

        hub.Add(doomed);
        await WaitForOriginStateAsync(swarm, 1, doomed.Name, "there");
        Assert.Equal(1, (await Swarm.GetHealthAsync(swarm[1], doomed.Name)).GetProperty("target_copies").GetInt32());
    }

    /// <summary>With real timers, a regular check takes one model a minute. Idles until the next round.</summary>
    [Fact]
    public async Task DeletionThatAFollowRuleSees_CountsInTheNextRound()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1, start: _withLocalOrigins, timings: "real");
        HubRepository[] models = [.. Enumerable.Range(0, 4).Select(n => CreateRepository(swarm, $"org/M{n}", n))];
        await using var hub = await HubUnderTest.StartAsync(models);
        await AddAsync(swarm, hub, models);
        await swarm[0].AskAsync("follow", "org", "--hub", hub.Url);

        hub.Remove("org/M0");
        hub.Remove("org/M1");
        hub.Add(models[2] with { IsGated = true });
        await swarm[0].AskAsync("follow", "--now");

        await WaitForOriginStateAsync(swarm, 0, "org/M0", "gone");
        await WaitForOriginStateAsync(swarm, 0, "org/M1", "gone");
        await WaitForOriginStateAsync(swarm, 0, "org/M2", "gated");
    }

    [Fact]
    [Trait("takes", "long")]
    public async Task ModelDeletedFromHub_TakesTheSpaceOfAHostedOne()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 4, copies: 4, slice: "8MiB", start: _withLocalOrigins);
        var kept = new HubRepository("org/Kept", ModelFolder.Create(swarm.At("a"), 1, shards: 1, 4 << 20));
        var doomed = new HubRepository("org/Doomed", ModelFolder.Create(swarm.At("b"), 2, shards: 1, 4 << 20));
        await using var hub = await HubUnderTest.StartAsync(doomed, kept);
        for (var node = 1; node < 4; node++) await swarm.DonateAsync(node, node < 3 ? "100MB" : "7MiB");
        await AddAsync(swarm, hub, kept);
        await swarm.WaitForCopiesAsync(swarm[0], kept.Name, 4);
        await swarm[0].AskAsync("add", doomed.Name, "--hub", hub.Url);
        await swarm.WaitForCopiesAsync(swarm[0], doomed.Name, 3);

        hub.Remove(doomed.Name);
        await swarm.UntilAsync(
            async () => (await CommandLineUnderTest.RunAsync(["--state", swarm[0].State, "health", doomed.Name]))
                .Output.Contains("Nodes are making room for it", StringComparison.Ordinal),
            "health to say that room is being made", doomed.Name);
        await swarm.WaitForCopiesAsync(swarm[0], doomed.Name, 4);
        await swarm.WaitForCopiesAsync(swarm[0], kept.Name, 3);
    }

    [Fact]
    public async Task EachChangeOnHub_IsReportedWithItsState()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1, start: _withLocalOrigins);
        HubRepository[] models = [.. Enumerable.Range(0, 5).Select(n => CreateRepository(swarm, $"org/M{n}", n))];
        await using var hub = await HubUnderTest.StartAsync(models);
        await AddAsync(swarm, hub, models);

        hub.Add(models[0] with { IsGated = true });
        hub.Add(models[1] with { IsDisabled = true });
        hub.Add(models[2] with { Name = "new/M2" });
        hub.Renamed["org/M2"] = "new/M2";
        hub.Add(models[3] with { Licence = "cc-by-nc-4.0", Commit = new string('a', 40) });
        hub.Add(CreateRepository(swarm, "org/M4", seed: 9));

        await WaitForOriginStateAsync(swarm, 0, "org/M0", "gated");
        await WaitForOriginStateAsync(swarm, 0, "org/M1", "disabled");
        await WaitForOriginStateAsync(swarm, 0, "org/M2", "moved", "new/M2");
        await WaitForOriginStateAsync(swarm, 0, "org/M3", "licence-changed", "CC-BY-NC-4.0");
        await WaitForOriginStateAsync(swarm, 0, "org/M4", "replaced", "model-00001-of-00001.bin");
    }

    [Fact]
    public async Task FileOnPlainWebServer_ReplacementAndRemovalAreDetected()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1, start: _withLocalOrigins);
        var served = await File.ReadAllBytesAsync(ModelFolder.Write(swarm.At("model"), "w.bin", 1_500_000, seed: 1));
        await using var origin = await OriginUnderTest.StartAsync(_ => served);
        await swarm.AddAsync(0, swarm.At("model"), "org/m", "--origin", origin.Url);
        await WaitForOriginStateAsync(swarm, 0, "org/m", "there");
        served[1000] ^= 1;
        await WaitForOriginStateAsync(swarm, 0, "org/m", "replaced", "w.bin");
        served = null;
        await WaitForOriginStateAsync(swarm, 0, "org/m", "gone");
    }

    private static HubRepository CreateRepository(Swarm swarm, string name, int seed) =>
        new(name, ModelFolder.Create(swarm.At($"hub{seed}"), seed, shards: 1, 200_000));

    private static async Task AddAsync(Swarm swarm, HubUnderTest hub, params HubRepository[] models)
    {
        await swarm.DonateAsync(0, "100MB");
        foreach (var model in models) await swarm[0].AskAsync("add", model.Name, "--hub", hub.Url);
    }

    private static Task WaitForOriginStateAsync(
        Swarm swarm, int node, string model, string state, string? detail = null) =>
        swarm.UntilAsync(
            async () => await swarm[node].RunAsync("health", model) is { ExitCode: 0 or 10 } health
                && health.Json.GetProperty("models")[0].GetProperty("origin") is
                { ValueKind: JsonValueKind.Object } origin
                && origin.GetProperty("state").GetString() == state
                && origin.GetProperty("detail").GetString() == detail,
            $"the origin of {model} to be {state} {detail}", model);
}
