using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>
/// A model that is unavailable or may not be redistributed is rejected before anything is downloaded.
/// </summary>
public sealed class HubErrorsTests
{
    private const string Model = "org/Model-1";

    [Fact]
    public async Task Add_Rejected_GivesReasonAndDownloadsNothing()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1);
        await using var hub = await HubUnderTest.StartAsync();
        var repository = new HubRepository(
            Model, ModelFolder.Create(swarm.At("hub"), seed: 7, shards: 2, 2 * ModelFolder.MiB));
        Task<RunResult> AddAsync(HubRepository model, params string[] options)
        {
            hub.Add(model);
            return swarm[0].RunAsync(["add", model.Name, "--hub", hub.Url, .. options]);
        }

        (await swarm[0].RunAsync("add", "org/none", "--hub", hub.Url)).Failed(3, "no-such-model", "org/none");
        (await swarm[0].RunAsync("add", "datasets/org/none", "--hub", hub.Url)).Failed(3, "no-such-model", "dataset");
        (await swarm[0].RunAsync("add", "spaces/org/none", "--hub", hub.Url)).Failed(2, "no-model", "spaces");
        (await AddAsync(repository with { IsPrivate = true })).Failed(5, "private");
        (await AddAsync(repository with { IsDisabled = true })).Failed(5, "disabled");
        (await AddAsync(repository with { IsGated = true })).Failed(5, "gated", $"{hub.Url}/{Model}", "HF_TOKEN");
        (await AddAsync(repository with { Licence = "no such licence" })).Failed(2, "no-licence", "--licence");
        (await AddAsync(repository)).Failed(8, "no-room", "weightswarm donate");
        (await AddAsync(repository, "--revision", "v9")).Failed(3, "no-such-revision", "v9");
        (await AddAsync(repository, "--files", "*.gguf")).Failed(3, "no-such-file", "*.gguf", "model-00001");
        (await AddAsync(repository, "--include", "*.bin")).Failed(2, "usage", "--files");
        Assert.Equal(0, hub.CountRequests("resolve"));
        Assert.Empty((await swarm[0].AskAsync("jobs")).GetProperty("jobs").EnumerateArray());
    }

    [Fact]
    public async Task RenamedModel_IsAddedUnderItsNewName()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        await using var hub = await HubUnderTest.StartAsync(new HubRepository(
            Model, ModelFolder.Create(swarm.At("hub"), seed: 7, shards: 1, ModelFolder.MiB)));
        hub.Renamed["old/name"] = Model;
        await swarm.DonateAsync(0, "100MB");
        var added = await swarm[0].AskAsync("add", "old/name", "--hub", hub.Url);
        Assert.Equal(Model, added.GetProperty("model").GetProperty("name").GetString());
        Assert.Contains(
            added.GetProperty("notes").EnumerateArray(),
            note => note.GetString()!.Contains("old/name has been renamed to org/Model-1", StringComparison.Ordinal));
    }

    [Fact]
    public async Task LoopbackOnlyDaemon_ContactsNoOtherMachine()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1);
        (await swarm[0].RunAsync("add", Model)).Failed(5, "stays-on-loopback", "https://huggingface.co", "--hub");
        (await swarm[0].RunAsync("add", Model, "--hub", "http://hub.example")).Failed(5, "stays-on-loopback");
        (await swarm[0].RunAsync("add", Model, "--hub", $"http://127.0.0.1:{swarm[0].HttpPort}"))
            .Failed(2, "own-address");
    }

    [Fact]
    public async Task Token_UnlocksGatedModel_AndIsSentOnlyToTheHub()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var repository = new HubRepository(
            Model, ModelFolder.Create(swarm.At("hub"), seed: 7, shards: 2, 2 * ModelFolder.MiB))
        { IsGated = true };
        await using var hub = await HubUnderTest.StartAsync(repository);
        await swarm.DonateAsync(0, "100MB");

        var added = (await CommandLineUnderTest.RunAsync(
            ["--state", swarm[0].State, "--json", "add", Model],
            name => name switch { "HF_TOKEN" => hub.Token, "HF_ENDPOINT" => hub.Url, _ => null })).Succeeded().Json;

        // No origin is recorded, since other nodes could not download a gated model.
        Assert.Equal("", added.GetProperty("model").GetProperty("origin").GetString() ?? "");
        foreach (var line in hub.Log)
            Assert.Equal(
                !line.StartsWith("signed model-", StringComparison.Ordinal),
                line.EndsWith(" token", StringComparison.Ordinal));
        Assert.DoesNotContain(hub.Token, swarm[0].Log, StringComparison.Ordinal);
        // A running daemon renames files, and a clean stop would remove the temporary ones.
        await swarm[0].KillAsync();
        foreach (var file in Directory.EnumerateFiles(swarm[0].State, "*", SearchOption.AllDirectories)
            .Where(file => Path.GetExtension(file) is not (".sock" or ".lock")))
            Assert.DoesNotContain(
                hub.Token, System.Text.Encoding.Latin1.GetString(await ReadAsync(file)), StringComparison.Ordinal);
    }

    private static async Task<byte[]> ReadAsync(string path)
    {
        await using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        using var copy = new MemoryStream();
        await file.CopyToAsync(copy);
        return copy.ToArray();
    }
}
