using Microsoft.AspNetCore.Http;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>Adding a head also preserves the earlier commits that need no other weights.</summary>
public sealed class EarlierCommitTests
{
    private const string Model = LabUnderTest.Model, Weights = LabUnderTest.Weights, Card = "README.md";

    [Fact]
    public async Task AddOfAHead_KeepsTheCommitsThatPassTheChecks_ForAFriend()
    {
        await using var lab = await LabUnderTest.StartAsync(nodes: 2);
        var token = "hf_" + string.Concat(Enumerable.Repeat("aB3", 12));
        var empty = Commit(lab, null, (Card, "coming soon"));
        var otherWeights = Commit(lab, empty, (Weights, new('a', 50_000))) with { Tags = ["v0"] };
        var otherLicence = Commit(lab, otherWeights, (Weights, new('b', 50_000))) with { Licence = "cc-by-nc-4.0" };
        var noLicence = Commit(lab, otherLicence, (Card, "draft")) with { Licence = "" };
        var tagged = Commit(lab, noLicence, (Card, "first")) with { Tags = ["v1", "main"] };
        var leak = Commit(lab, tagged, (Card, $"log in with {token}"));
        var secretName = Commit(lab, leak, (Card, "second"), (".env", "PASSWORD=1"));
        var code = Commit(lab, secretName, (".env", null), ("run.py", "print(1)"));
        var pinned = Commit(lab, code, ("run.py", null));
        var broken = Commit(lab, pinned, ("lost.txt", "the hub has lost this"));
        var head = Commit(lab, broken, ("lost.txt", null), (Card, "third"));
        lab.Hub.Add(head);
        lab.Hub.Misbehave = request => RefuseIf(request, request.Path == "lost.txt", StatusCodes.Status404NotFound);

        await lab.Swarm[0].AskAsync("decline", "--hazard", "contains-code");

        var preview = (await lab.AddAsync(options: "--dry-run")).Succeeded();
        Assert.Contains("earlier commits", preview.Output, StringComparison.Ordinal);
        Assert.Equal(0, lab.Hub.CountRequests("commits"));
        (await lab.AddAsync()).Succeeded();
        await WaitForWalksAsync(lab, 1);

        string[] kept = [pinned.Commit, tagged.Commit, head.Commit];
        Assert.Equal(kept.Order(), (await ListCommitsAsync(lab.Swarm[0])).Order());
        Assert.Equal(1, (await lab.Swarm[0].AskAsync("ls")).GetProperty("models").GetArrayLength());
        Assert.Equal(1, (await RunResult.RunAsync("grep", ["-rq", token, $"{lab.Swarm[0].State}/content"])).ExitCode);
        var friend = lab.Swarm[1];
        await lab.Swarm.UntilAsync(async () => (await ListCommitsAsync(friend)).Count == 3, "the friend's history");
        await AssertRestoresAsync(friend, $"{Model}@v1", tagged);
        await AssertRestoresAsync(friend, $"{Model}@{pinned.Commit}", pinned);
        await AssertRestoresAsync(friend, Model, head);

        await lab.Swarm[0].AskAsync("withdraw", $"{Model}@{pinned.Commit}");
        (await lab.AddAsync()).Succeeded();
        await WaitForWalksAsync(lab, 2);
        Assert.Equal([tagged.Commit, head.Commit], await ListCommitsAsync(lab.Swarm[0]));
    }

    [Fact]
    public async Task ExplicitRevision_KeepsOnlyItself_AndASelectionOnlyItsFiles()
    {
        await using var lab = await LabUnderTest.StartAsync();
        var first = Commit(lab, null, (Weights, new('a', 50_000)), (Card, "first"), ("notes.txt", "one"));
        var head = Commit(lab, first, (Card, "second"), ("notes.txt", "two"));
        var otherFirst = Commit(lab, null, (Weights, new('b', 50_000))) with { Name = "lab/pinned" };
        var otherHead = Commit(lab, otherFirst, (Card, "card")) with { Name = otherFirst.Name };
        lab.Hub.Add(head);
        lab.Hub.Add(otherHead);

        (await lab.AddAsync($"{otherHead.Name}@{otherHead.Commit}")).Succeeded();
        (await lab.AddAsync(options: ["--exclude", "notes.txt"])).Succeeded();
        await lab.Swarm.UntilAsync(async () => (await ListCommitsAsync(lab.Swarm[0])).Count == 2, "the history");

        var shown = await lab.Swarm[0].AskAsync("show", $"{Model}@{first.Commit}");
        Assert.Equal(
            [Card, Weights],
            shown.GetProperty("files").EnumerateArray().Select(file => file.GetProperty("path").GetString()));
        Assert.Empty(await ListCommitsAsync(lab.Swarm[0], otherHead.Name));

        (await lab.AddAsync(otherHead.Name)).Succeeded();
        await lab.Swarm.UntilAsync(
            async () => (await ListCommitsAsync(lab.Swarm[0], otherHead.Name)).Count == 2, "the requested history");
    }

    [Fact]
    public async Task FollowedHistory_ContinuesAfterARestart_ButNotWhileTheRepositoryIsPrivate()
    {
        await using var lab = await LabUnderTest.StartAsync();
        var first = Commit(lab, null, (Weights, new('a', 50_000)), ("modeling.py", "class Model: pass"));
        var head = Commit(lab, first, ("modeling.py", null));
        lab.Hub.Add(head);
        lab.Hub.Misbehave = request => RefuseIf(request, request.Area == "commits", StatusCodes.Status403Forbidden);
        await lab.Swarm[0].AskAsync("follow", "lab", "--hub", lab.Hub.Url, "--yes");
        await WaitForLogAsync(lab, "with status 403", 1);

        await lab.Swarm[0].StopAsync();
        lab.Hub.Add(head with { IsPrivate = true });
        lab.Hub.Misbehave = _ => Task.FromResult(false);
        await lab.Swarm[0].RestartAsync();
        await WaitForLogAsync(lab, $"will retry: {Model} is private", 1);
        Assert.Empty(await ListCommitsAsync(lab.Swarm[0]));

        lab.Hub.Add(head);
        await WaitForWalksAsync(lab, 1);
        await AssertRestoresAsync(lab.Swarm[0], $"{Model}@{first.Commit}", first);
    }

    /// <summary>Creates a commit. A null text deletes the file.</summary>
    private static HubRepository Commit(
        LabUnderTest lab, HubRepository? parent, params (string Path, string? Text)[] changes)
    {
        var folder = Directory.CreateDirectory(lab.Swarm.At($"{Guid.NewGuid()}")).FullName;
        foreach (var path in (parent?.Paths ?? []).Except(changes.Select(change => change.Path)))
            File.WriteAllBytes(Path.Combine(folder, path), parent!.Read(path));
        foreach (var (path, text) in changes.Where(change => change.Text is not null))
            File.WriteAllText(Path.Combine(folder, path), text);
        return new HubRepository(Model, folder, parent);
    }

    private static Task<bool> RefuseIf(HubRequest request, bool isRefused, int status)
    {
        if (isRefused) request.Context.Response.StatusCode = status;
        return Task.FromResult(isRefused);
    }

    private static Task WaitForWalksAsync(LabUnderTest lab, int count) =>
        WaitForLogAsync(lab, "Finished reading the history", count);

    private static Task WaitForLogAsync(LabUnderTest lab, string text, int count) =>
        lab.Swarm.UntilAsync(() => Task.FromResult(lab.Swarm[0].Log.Split(text).Length > count), $"'{text}'");

    private static async Task<List<string>> ListCommitsAsync(DaemonProcess node, string name = Model) =>
        await node.RunAsync("show", name) is { ExitCode: 0 } shown && shown.Json.TryGetProperty("commits", out var all)
            ? [.. all.EnumerateArray().Select(commit => commit.GetProperty("revision").GetString()!)] : [];

    private static async Task AssertRestoresAsync(DaemonProcess node, string name, HubRepository commit)
    {
        using var target = new WorkFolder();
        var restored = await node.AskAsync("restore", name, target.At("model"));
        ModelFolder.AssertSame(commit.Folder, target.At("model"));
        Assert.Equal(commit.Commit, restored.GetProperty("proof").GetProperty("commit").GetString());
    }
}
