using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>Models from a cache get their commit proofs from the hub, but only if it may hear of them.</summary>
public sealed class AdoptedProofTests
{
    private const string Promise = "for the commit proof";

    [Fact]
    public async Task AdoptedModel_IsProved_WithDefaultTimers_AlthoughOthersAreGone()
    {
        await using var swarm = new Swarm();
        await swarm.AddNodesAsync(1);
        await swarm[0].AskAsync("network", "create", "home");
        Cache(swarm, "a", 1);
        Cache(swarm, "z", 2);
        await using var hub = await HubUnderTest.StartAsync(Cache(swarm, "m", 3));

        Assert.Contains(Promise, await AdoptAsync(swarm, hub), StringComparison.Ordinal);

        await WaitForProofAsync(swarm);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Proof_IsFetchedAfterARestart_FromTheHubOfAdoptOrOfTheDaemon(bool isAdopted)
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        await using var hub = await HubUnderTest.StartAsync(Cache(swarm, "m", 1));
        hub.Misbehave = HubFaults.NoGit;
        if (isAdopted) await AdoptAsync(swarm, hub);
        else await swarm[0].AskAsync("add", swarm.At("cache", "models--org--m"), "--licence", "MIT");
        await swarm[0].KillAsync();
        hub.Misbehave = _ => Task.FromResult(false);

        await swarm[0].RestartAsync(new DaemonStart { Wrapper = isAdopted ? [] : ["env", $"HF_ENDPOINT={hub.Url}"] });

        await WaitForProofAsync(swarm);
    }

    [Theory]
    [InlineData(true, true, false)]
    [InlineData(false, false, false)]
    [InlineData(false, true, true)]
    public async Task Hub_IsNotAsked_WithoutConsent(bool isPrivate, bool watchesOrigins, bool isOffline)
    {
        await using var swarm = new Swarm();
        string[] wrapper = watchesOrigins ? [] : ["env", "WEIGHTSWARM_WATCH_ORIGINS=false"];
        await swarm.AddNodesAsync(1, new DaemonStart { Wrapper = wrapper });
        string[] privacy = isPrivate ? ["--private"] : [];
        await swarm[0].AskAsync(["network", "create", "home", "--pace", "drill", .. privacy]);
        await swarm.DonateAsync(0, "100MB");
        await using var hub = await HubUnderTest.StartAsync(Cache(swarm, "secret", 1));
        Assert.DoesNotContain(Promise, await AdoptAsync(swarm, hub, isOffline), StringComparison.Ordinal);

        // A download's proof is always retried. Two attempts at it show that a whole round has passed.
        await using var other = await HubUnderTest.StartAsync(Cache(swarm, "m", 2));
        other.Misbehave = request =>
        {
            if (request.Area == "git") request.Response.StatusCode = 503;
            return Task.FromResult(request.Area == "git");
        };
        await swarm[0].AskAsync("add", "org/m", "--hub", other.Url);
        await swarm[0].WaitForLogAsync("org/m: saved no Git commit proof");
        other.Misbehave = _ => Task.FromResult(false);
        await WaitForProofAsync(swarm);

        Assert.Empty(hub.Log);
    }

    private static Task WaitForProofAsync(Swarm swarm) => swarm.UntilAsync(
        async () => (await swarm[0].RunAsync("show", "org/m", "--proof")).ExitCode == 0, "the proof");

    private static HubRepository Cache(Swarm swarm, string name, int seed)
    {
        var weights = File.ReadAllBytes(ModelFolder.Write(swarm.At(name), "model.bin", 20_000, seed));
        var repository = new HubRepository($"org/{name}", swarm.At(name));
        ToolStores.Hub(swarm.At("cache"), repository.Name, repository.Commit, [("model.bin", weights)]);
        return repository;
    }

    private static async Task<string> AdoptAsync(Swarm swarm, HubUnderTest hub, bool isOffline = false)
    {
        var variables = new Dictionary<string, string>
        {
            ["HF_HUB_CACHE"] = swarm.At("cache"),
            ["HF_ENDPOINT"] = hub.Url,
            ["HF_HUB_OFFLINE"] = isOffline ? "1" : "0",
        };
        var names = Directory.GetDirectories(swarm.At("cache")).Select(path => $"org/{path.Split("--")[^1]}");
        var result = await CommandLineUnderTest.RunAsync(
            ["--state", swarm[0].State, "--json", "adopt", .. names, "--licence", "MIT"], variables.GetValueOrDefault);
        return $"{result.Succeeded().Json}";
    }
}
