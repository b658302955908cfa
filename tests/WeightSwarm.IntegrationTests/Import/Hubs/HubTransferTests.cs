using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>One daemon downloads from hubs with signed URLs, rate limits, tokens and mirrors.</summary>
public sealed class HubTransferTests(LoneDonor donor) : IClassFixture<LoneDonor>
{
    private DaemonProcess Node => donor.Swarm[0];

    [Fact]
    public async Task MirrorWithoutRanges_IsResolvedWithoutRange_AndSendsTheFileInOnePiece()
    {
        var model = CreateModel("whole", seed: 1, 17 * ModelFolder.MiB);
        await using var hub = await HubUnderTest.StartAsync(model);
        hub.Misbehave = async request =>
        {
            if (request.Area != "signed") return false;
            request.Response.ContentLength = request.Content.Length;
            await request.Response.Body.WriteAsync(request.Content);
            return true;
        };

        await Node.AskAsync("add", model.Name, "--hub", hub.Url);

        var weights = model.Paths.Single(IsWeights);
        Assert.Contains($"signed {weights} bytes=0-{model.Read(weights).Length - 1}", hub.Log);
        Assert.DoesNotContain(
            hub.Log,
            line => line.StartsWith("resolve", StringComparison.Ordinal)
                && line.Contains("bytes=", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Add_AgainFromAnotherMirror_ResumesTheDownload()
    {
        const int Sent = 300_000;
        var model = CreateModel("switch", seed: 2);
        await using var first = await HubUnderTest.StartAsync(model);
        await using var second = await HubUnderTest.StartAsync(model);
        first.Misbehave = async request =>
        {
            if (request.Area != "signed" || !IsWeights(request.Path)) return false;
            request.SetSuccessHeaders();
            if (request.First == 0) await request.Response.Body.WriteAsync(request.Content.AsMemory(0, Sent));
            return await HubFaults.Hold(_ => true, new TaskCompletionSource().Task)(request);
        };
        var command = Node.RunAsync("add", model.Name, "--hub", first.Url);
        var weights = model.Paths.Single(IsWeights);
        await WaitForJobAsync(model, job => job.GetProperty("phase_bytes").GetInt64()
            - job.GetProperty("phase_bytes_done").GetInt64() == model.Read(weights).Length - Sent);

        await Node.AskAsync("add", model.Name, "--hub", second.Url);

        (await command).Succeeded();
        Assert.Contains(second.Log, line => line.StartsWith($"signed {weights}", StringComparison.Ordinal));
        Assert.DoesNotContain(
            second.Log, line => line.StartsWith($"signed {weights} bytes=0-", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("--yes", 3)]
    [InlineData("--dry-run", 4)]
    public async Task RateLimitedLookup_WaitsAsAJob_ThatCanBeCancelled(string option, int seed)
    {
        var model = CreateModel($"limited{seed}", seed);
        await using var hub = await HubUnderTest.StartAsync(model);
        hub.Misbehave = LimitRate(() => true, seconds: 299);
        var command = Node.RunAsync("add", model.Name, "--hub", hub.Url, option);
        await WaitForJobAsync(model, job => job.ToString().Contains("rate limit", StringComparison.Ordinal));

        await Node.AskAsync("jobs", "cancel", model.Name);

        (await command).Failed(1, "cancelled", model.Name);
        Assert.Equal(1, hub.CountRequests("info"));
        Assert.Empty(await ListJobsAsync(model));
    }

    [Fact]
    public async Task RateLimitedLookup_SurvivesARestart_AndBecomesTheDownload()
    {
        var (model, isLimited) = (CreateModel("restarted", seed: 5), true);
        await using var hub = await HubUnderTest.StartAsync(model);
        hub.Misbehave = LimitRate(() => Volatile.Read(ref isLimited), seconds: 0);
        var cloneUrl = $"https://user:secret@huggingface.co/{model.Name}";
        var command = CommandLineUnderTest.RunAsync(
            ["--state", Node.State, "--json", "add", cloneUrl, "--hub", hub.Url],
            name => name == "https_proxy" ? "http://user:secret@127.0.0.1:9" : null);
        await WaitForJobAsync(model, _ => hub.CountRequests("info") > 1);
        var number = Assert.Single(await ListJobsAsync(model)).GetProperty("number").GetInt32();
        await Node.KillAsync();
        await command;
        var stored = await File.ReadAllTextAsync(Path.Combine(Node.State, "jobs", $"{number}.json"));
        Volatile.Write(ref isLimited, false);

        await Node.RestartAsync();

        await WaitForJobAsync(model, job => job.GetProperty("state").GetString() == "done");
        Assert.Equal(number, Assert.Single(await ListJobsAsync(model)).GetProperty("number").GetInt32());
        await Node.AskAsync("show", model.Name);
        Assert.Contains("http://127.0.0.1:9", stored, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", stored, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("info", 6)]
    [InlineData("resolve", 7)]
    public async Task ExpiredToken_IsDroppedForAPublicModel_WithANote(string area, int seed)
    {
        var model = CreateModel($"expired-{area}", seed);
        await using var hub = await HubUnderTest.StartAsync(model);
        hub.Misbehave = request => RefuseAsync(
            request, request.Area == area && request.Context.Request.Headers.Authorization.Count > 0, 401, "");

        var added = (await AddWithTokenAsync(model, hub)).Succeeded().Json;

        Assert.Single(
            added.GetProperty("notes").EnumerateArray(),
            note => note.GetString()!.Contains("rejected your token", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Add_GatedModelWithUnacceptedTerms_LinksToThem_AndStartsNoJob()
    {
        var model = CreateModel("terms", seed: 8) with { IsGated = true };
        await using var hub = await HubUnderTest.StartAsync(model);
        hub.Misbehave = request => RefuseAsync(request, request.Area == "resolve", 403, "GatedRepo");

        (await AddWithTokenAsync(model, hub)).Failed(5, "gated", $"accept its terms on {hub.Url}/{model.Name}");

        Assert.Empty(await ListJobsAsync(model));
    }

    [Fact]
    public async Task Add_GatedModelThatTheTokenMayNotRead_ShowsTheReason_AndStartsNoJob()
    {
        var model = CreateModel("permission", seed: 81) with { IsGated = true };
        await using var hub = await HubUnderTest.StartAsync(model);
        hub.Misbehave = request =>
        {
            request.Response.Headers["X-Error-Message"] = "No permission for gated repositories";
            return RefuseAsync(request, request.Area == "resolve" && IsWeights(request.Path), 403, "");
        };

        (await AddWithTokenAsync(model, hub)).Failed(5, "refused", "No permission for gated repositories");

        Assert.Empty(await ListJobsAsync(model));
    }

    [Fact]
    public async Task DownloadLimit_ThrottlesHubDownloads_AndStatusShowsTheTraffic()
    {
        var model = CreateModel("slow", seed: 9, 8 * ModelFolder.MiB);
        await using var hub = await HubUnderTest.StartAsync(model);
        await Node.AskAsync("limits", "set", "--down", "40kB");
        var command = Node.RunAsync("add", model.Name, "--hub", hub.Url);

        // At this limit the download takes minutes.
        await WaitForJobAsync(model, job => job.GetProperty("phase_bytes_done").GetInt64() > 100_000);
        await donor.Swarm.UntilAsync(
            async () => (await Node.AskAsync("status")).GetProperty("traffic").GetProperty("down_bytes_per_second")
                .GetInt64() > 0, "traffic");

        Assert.False(command.IsCompleted);
        await Node.AskAsync("limits", "set", "--down", "unlimited");
        (await command).Succeeded();
    }

    private static bool IsWeights(string path) => path.StartsWith("model-", StringComparison.Ordinal);

    private static Func<HubRequest, Task<bool>> LimitRate(Func<bool> isLimited, int seconds) => request =>
    {
        request.Response.Headers["RateLimit"] = FormattableString.Invariant($"\"api\";r=0;t={seconds}");
        return RefuseAsync(request, isLimited(), 429, "");
    };

    private static Task<bool> RefuseAsync(HubRequest request, bool isRefused, int status, string code)
    {
        if (isRefused) (request.Response.StatusCode, request.Response.Headers["X-Error-Code"]) = (status, code);
        return Task.FromResult(isRefused);
    }

    private HubRepository CreateModel(string name, int seed, int bytes = ModelFolder.MiB) =>
        new($"org/{name}", ModelFolder.Create(donor.Swarm.At("hub", name), seed, shards: 1, bytes));

    private Task<RunResult> AddWithTokenAsync(HubRepository model, HubUnderTest hub) => CommandLineUnderTest.RunAsync(
        ["--state", Node.State, "--json", "add", model.Name, "--hub", hub.Url],
        name => name switch { "HF_TOKEN" => "hf_other", "HF_ENDPOINT" => hub.Url, _ => null });

    private async Task<List<JsonElement>> ListJobsAsync(HubRepository model) =>
    [
        .. (await Node.AskAsync("jobs")).GetProperty("jobs").EnumerateArray()
            .Where(job => job.GetProperty("model").GetString() == model.Name),
    ];

    private Task WaitForJobAsync(HubRepository model, Predicate<JsonElement> matches) =>
        donor.Swarm.UntilAsync(async () => (await ListJobsAsync(model)).Exists(matches), $"the job of {model.Name}");
}
