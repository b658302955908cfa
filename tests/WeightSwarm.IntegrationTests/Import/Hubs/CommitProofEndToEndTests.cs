using System.Text;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.IntegrationTests.Node.FaultInjection;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>The commit proof shows that a restored model is the original, even after its hub is gone.</summary>
public sealed class CommitProofEndToEndTests
{
    private const string Model = "org/Model-1";

    [Fact]
    public async Task HubModel_IsProvenByAnotherNode_AfterHubIsGone()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, timings: "real");
        var repository = CreateRepository(swarm);
        await swarm.DonateAsync(0, "100MB");
        await swarm.DonateAsync(1, "100MB");
        await using (var hub = await HubUnderTest.StartAsync(repository))
        {
            var added = await swarm[0].AskAsync("add", Model, "--hub", hub.Url);
            Assert.Contains("saved a proof", GetNotes(added), StringComparison.Ordinal);
        }
        await swarm.WaitForCopiesAsync(swarm[1], Model, 2);
        await swarm[0].KillAsync();

        var proof = (await swarm[1].AskAsync("show", Model, "--proof")).GetProperty("proof");
        Assert.Equal(repository.Commit, proof.GetProperty("commit").GetString());
        Assert.Equal("Upload the model", proof.GetProperty("title").GetString());
        Assert.Equal("Hub <hub@example.org>", proof.GetProperty("committer").GetString());
        Assert.Equal(repository.Paths.Count, proof.GetProperty("files").GetInt32());
        Assert.Equal(2, proof.GetProperty("files_by_sha256").GetInt32());
        Assert.Equal(repository.Paths.Count - 2, proof.GetProperty("files_compared").GetInt32());

        var restored = (await swarm[1].AskAsync("restore", Model, swarm.At("restored"))).GetProperty("proof");
        Assert.Equal(repository.Paths.Count, restored.GetProperty("files_compared").GetInt32());
        await AssertGitVerifiesProofAsync(swarm, repository);
    }

    [Fact]
    public async Task Holder_HasTheProof_WhenItsCopyCounts_WithoutTheRetryLoop()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 2, timings: "real");
        var repository = CreateRepository(swarm);
        await using var hub = await HubUnderTest.StartAsync(repository);
        await using var holder = await InProcessDaemon.StartAsync(swarm.At("holder"), replace: RemoveRetryLoop);
        await holder.AskAsync("network", "join", await swarm.InviteAsync());
        await holder.AskAsync("donate", "100MB", swarm.At("holder-disk"));
        await swarm.DonateAsync(0, "100MB");

        await swarm[0].AskAsync("add", Model, "--hub", hub.Url);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        await swarm[0].KillAsync();

        var proof = (await holder.AskAsync("show", Model, "--proof")).GetProperty("proof");
        Assert.Equal(repository.Commit, proof.GetProperty("commit").GetString());

        // The loop would fetch a missing proof within seconds, and so hide that the weights came first.
        static void RemoveRetryLoop(IServiceCollection services) => services.Remove(
            services.Single(one => one.ImplementationFactory?.Method.ReturnType == typeof(GitCommitProofPrefetcher)));
    }

    [Fact]
    public async Task ProofAddedLater_ReachesTheHolders_BeforeTheirNextRetry()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, timings: "real");
        var repository = CreateRepository(swarm);
        await using var hub = await HubUnderTest.StartAsync(repository);
        await swarm.DonateAsync(0, "100MB");
        await swarm.DonateAsync(1, "100MB");
        await swarm.AddAsync(0, repository.Folder, Model, "--revision", repository.Commit);
        await swarm.WaitUntilHeldAsync(swarm[1], Model);
        bool HasProof() =>
            Directory.EnumerateFiles(swarm.GetDonation(1), "commit-proof.pb", SearchOption.AllDirectories).Any();
        Assert.False(HasProof());

        await swarm[0].AskAsync("add", Model, "--hub", hub.Url);

        await swarm.UntilAsync(() => Task.FromResult(HasProof()), "the proof to reach the other node's disk");
    }

    [Fact]
    public async Task Hub_WithoutTheCommit_ModelIsAddedWithoutProof()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        await using var hub =
            await HubUnderTest.StartAsync(CreateRepository(swarm) with { Commit = new string('a', 40) });
        await swarm.DonateAsync(0, "100MB");
        var added = await swarm[0].AskAsync("add", Model, "--hub", hub.Url);
        Assert.Contains("saved no Git commit proof: git failed", GetNotes(added), StringComparison.Ordinal);
        (await swarm[0].RunAsync("show", Model, "--proof")).Failed(3, "no-proof", Model);
        var restored = await swarm[0].AskAsync("restore", Model, swarm.At("restored"));
        Assert.Equal(JsonValueKind.Null, restored.GetProperty("proof").ValueKind);
    }

    [Fact]
    public async Task Hub_WithoutGit_IsAskedOnlyOnce()
    {
        // With the real timings, the background retry is minutes away.
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1, timings: "real");
        await using var hub = await HubUnderTest.StartAsync(CreateRepository(swarm));
        var requests = 0;
        hub.Misbehave = request =>
        {
            if (request.Area != "git") return Task.FromResult(false);
            Interlocked.Increment(ref requests);
            request.Context.Response.StatusCode = 404;
            return Task.FromResult(true);
        };
        await swarm.DonateAsync(0, "100MB");

        var added = await swarm[0].AskAsync("add", Model, "--hub", hub.Url);

        Assert.Contains("saved no Git commit proof", GetNotes(added), StringComparison.Ordinal);
        Assert.Equal(1, requests);
    }

    [Fact]
    public async Task Model_WithoutAProof_GetsOne_WhenItIsAddedAgain()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        var repository = CreateRepository(swarm);
        await using var hub = await HubUnderTest.StartAsync(repository);
        hub.Misbehave = HubFaults.NoGit;
        await swarm.DonateAsync(0, "100MB");
        await swarm.DonateAsync(1, "100MB");
        Assert.Contains(
            "saved no Git commit proof: git failed",
            GetNotes(await swarm[0].AskAsync("add", Model, "--hub", hub.Url)),
            StringComparison.Ordinal);
        await swarm.WaitForCopiesAsync(swarm[1], Model, 2);
        // The background retry does not know this hub, so only 'add' can fetch the proof.
        await using var other = await HubUnderTest.StartAsync(repository);

        // Only the author of the entry can change it.
        Assert.DoesNotContain(
            "proof", GetNotes(await swarm[1].AskAsync("add", Model, "--hub", other.Url)), StringComparison.Ordinal);
        var again = await swarm[0].AskAsync("add", Model, "--hub", other.Url);

        Assert.True(again.GetProperty("preserved").GetBoolean());
        Assert.Contains("saved a proof", GetNotes(again), StringComparison.Ordinal);
        await swarm.UntilAsync(
            async () => (await swarm[1].RunAsync("show", Model, "--proof")).ExitCode == 0, "a proof");
        var found = await swarm[1].AskAsync("restore", Model, swarm.At("hub"), "--verify");
        Assert.Equal(
            found.GetProperty("files").GetArrayLength(),
            found.GetProperty("proof").GetProperty("files_compared").GetInt32());
    }

    [Fact]
    public async Task HubListing_DiffersFromCommit_CausesWarning()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        await using var hub = await HubUnderTest.StartAsync(CreateRepository(swarm));
        await File.AppendAllTextAsync(swarm.At("hub", "config.json"), "another");
        await swarm.DonateAsync(0, "100MB");
        var added = await swarm[0].AskAsync("add", Model, "--hub", hub.Url);
        Assert.Contains(
            "warning: saved no Git commit proof: 'config.json' differs from the file in the commit", GetNotes(added),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Clone_GetsProof_WithoutUsingItsGitConfig()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var files = ModelFolder.Write(swarm.At("files"), "deep/er/config.json", 300, seed: 1);
        File.SetUnixFileMode(files, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        ModelFolder.Write(swarm.At("files"), "model.bin", ModelFolder.MiB, seed: 2);
        var commit = HubGit.Create(swarm.At("files"), File.ReadAllBytes);
        HubGit.Run(["clone", "--quiet", HubGit.GetRepositoryPath(swarm.At("files")), swarm.At("clone")]);
        var spy = swarm.At("spy");
        await File.AppendAllTextAsync(
            swarm.At("clone", ".git", "config"), $"[core]\n\tfsmonitor = touch {spy}\n\tsshCommand = touch {spy}\n");

        var added = await swarm.AddAsync(0, swarm.At("clone"), Model, "--revision", commit);

        Assert.Contains("saved a proof", GetNotes(added), StringComparison.Ordinal);
        var proof = (await swarm[0].AskAsync("show", Model, "--proof")).GetProperty("proof");
        Assert.Equal(commit, proof.GetProperty("commit").GetString());
        Assert.Equal(2, proof.GetProperty("files_compared").GetInt32());
        Assert.False(File.Exists(spy), "a command from the clone's git config was run");
    }

    /// <summary>Verifies the proof as the manual describes, using only git and SHA-256.</summary>
    private static async Task AssertGitVerifiesProofAsync(Swarm swarm, HubRepository repository)
    {
        var folder = swarm.At("proof");
        await swarm[1].AskAsync("show", Model, "--proof", "--objects", folder);
        string RunGit(params string[] arguments) =>
            Encoding.UTF8.GetString(HubGit.Run(["--git-dir", folder, .. arguments])).Trim();
        // Recomputes every object id and fails if one is wrong or missing.
        RunGit("fsck", "--strict");
        Assert.Equal(repository.Commit, RunGit("rev-parse", "main"));
        Assert.Contains("Upload the model", RunGit("log"), StringComparison.Ordinal);
        foreach (var path in repository.Paths)
        {
            var file = Path.Combine(swarm.At("restored"), path);
            if (repository.IsLarge(path))
                Assert.Contains(
                    $"sha256:{ModelFolder.ComputeSha256(file)}", RunGit("cat-file", "-p", $"main:{path}"),
                    StringComparison.Ordinal);
            else Assert.Equal(RunGit("rev-parse", $"main:{path}"), RunGit("hash-object", "--no-filters", file));
        }
        (await swarm[1].RunAsync("show", Model, "--proof", "--objects", folder)).Failed(5, "exists", folder);
    }

    private static string GetNotes(JsonElement added) => string.Join('\n', added.GetProperty("notes").EnumerateArray());

    private static HubRepository CreateRepository(Swarm swarm) =>
        new(Model, ModelFolder.Create(swarm.At("hub"), seed: 7, shards: 2, 2 * ModelFolder.MiB));
}
