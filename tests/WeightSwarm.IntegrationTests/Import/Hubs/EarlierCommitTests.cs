using Microsoft.AspNetCore.Http;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Import.Sites;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>On request, adding a head also preserves earlier commits that differ only in what loaders read.</summary>
public sealed class EarlierCommitTests
{
    private const string Model = LabUnderTest.Model, Weights = LabUnderTest.Weights, Card = "README.md";
    private const string Config = "config.json", Code = "modeling.py", Table = "survey.csv";
    private const string AutoMap = """{"auto_map": {"AutoModel": "modeling.Model"}}""";

    [Fact]
    public async Task AddOfAHead_KeepsTheCommitsThatPassTheChecks_ForAFriend()
    {
        await using var lab = await LabUnderTest.StartAsync(nodes: 2, DaemonStart.WithHistory);
        var token = "hf_" + string.Concat(Enumerable.Repeat("aB3", 12));
        var empty = Commit(lab, null, (Card, "coming soon"));
        var otherWeights = Commit(lab, empty, (Weights, new('a', 50_000))) with { Tags = ["v0"] };
        var otherLicence = Commit(lab, otherWeights, (Weights, new('b', 50_000))) with { Licence = "cc-by-nc-4.0" };
        var noLicence = Commit(lab, otherLicence, (Card, "draft")) with { Licence = "" };
        var tagged = Commit(lab, noLicence, (Card, "first")) with { Tags = ["v1", "main"] };
        var leak = Commit(lab, tagged, (Card, $"log in with {token}"));
        var secretName = Commit(lab, leak, (Card, "second"), (".env", "PASSWORD=1"));
        var code = Commit(lab, secretName, (".env", null), (Config, AutoMap), (Code, "print(1)"));
        var pinned = Commit(lab, code, (Config, null), (Code, null));
        var broken = Commit(lab, pinned, ("vocab.txt", "the hub has lost this"));
        var head = Commit(lab, broken, ("vocab.txt", null), (Card, "third"));
        lab.Hub.Add(head);
        lab.Hub.Misbehave = request => RefuseIf(request, request.Path == "vocab.txt", StatusCodes.Status404NotFound);

        await lab.Swarm[0].AskAsync("decline", "--hazard", "contains-code");

        var preview = (await lab.AddAsync(options: "--dry-run")).Succeeded();
        Assert.Contains("earlier commits", preview.Output, StringComparison.Ordinal);
        Assert.Equal(0, lab.Hub.CountRequests("commits"));
        (await lab.AddAsync()).Succeeded();
        await WaitForWalksAsync(lab, 1);

        string[] kept = [pinned.Commit, tagged.Commit, head.Commit];
        Assert.Equal(kept.Order(), (await ListCommitsAsync(lab.Swarm[0])).Order());
        Assert.Equal(1, (await lab.Swarm[0].AskAsync("ls")).GetProperty("models").GetArrayLength());
        await AssertLacksAsync(lab.Swarm[0], token);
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
        await using var lab = await LabUnderTest.StartAsync(start: DaemonStart.WithHistory);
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
        await using var lab = await LabUnderTest.StartAsync(start: DaemonStart.WithHistory);
        var first = Commit(lab, null, (Weights, new('a', 50_000)), (Config, AutoMap), (Code, "class Model: pass"));
        var head = Commit(lab, first, (Config, null), (Code, null));
        lab.Hub.Add(head);
        lab.Hub.Misbehave = request => RefuseIf(request, request.Area == "commits", StatusCodes.Status403Forbidden);
        await lab.Swarm[0].AskAsync("follow", "lab", "--hub", lab.Hub.Url, "--yes");
        await WaitForLogAsync(lab, "with status 403", 1);

        await lab.Swarm[0].StopAsync();
        lab.Hub.Add(head with { IsPrivate = true });
        lab.Hub.Misbehave = _ => Task.FromResult(false);
        await lab.Swarm[0].RestartAsync(DaemonStart.WithHistory);
        await WaitForLogAsync(lab, $"will retry: {Model} is private", 1);
        Assert.Empty(await ListCommitsAsync(lab.Swarm[0]));

        lab.Hub.Add(head);
        await WaitForWalksAsync(lab, 1);
        await AssertRestoresAsync(lab.Swarm[0], $"{Model}@{first.Commit}", first);
    }

    [Fact]
    public async Task CommitWithAFileThatItsAuthorsRemoved_IsPublishedOnlyByItsId()
    {
        await using var lab = await LabUnderTest.StartAsync(start: DaemonStart.WithHistory);
        var withTable = Commit(lab, null, (Weights, new('a', 50_000)), (Table, "withheld"), ("scores.csv", "scrubbed"));
        var withScript = Commit(lab, withTable, (Table, null), ("train.py", "withheld"));
        var beforeScrubbing = Commit(lab, withScript, ("train.py", null), ("scores.csv", "withheld"));
        var withCode = Commit(lab, beforeScrubbing, ("scores.csv", "scrubbed"), (Config, AutoMap), (Code, "pass"));
        var head = Commit(lab, withCode, (Config, null), (Code, null));
        lab.Hub.Add(head);

        (await lab.AddAsync()).Succeeded();
        await WaitForWalksAsync(lab, 1);

        Assert.Equal([withCode.Commit, head.Commit], await ListCommitsAsync(lab.Swarm[0]));
        await AssertLacksAsync(lab.Swarm[0], "withheld");
        Assert.Contains("contains-code", await ShowFactsAsync($"{Model}@{withCode.Commit}"), StringComparison.Ordinal);
        Assert.DoesNotContain("contains-code", await ShowFactsAsync(Model), StringComparison.Ordinal);

        var preview = (await lab.AddAsync($"{Model}@{withTable.Commit}", options: "--dry-run")).Succeeded();
        Assert.Contains($"it differs in {Table}", preview.Output, StringComparison.Ordinal);
        (await lab.AddAsync($"{Model}@{withTable.Commit}")).Succeeded();
        await AssertRestoresAsync(lab.Swarm[0], $"{Model}@{withTable.Commit}", withTable);

        async Task<string> ShowFactsAsync(string name) =>
            (await lab.Swarm[0].AskAsync("show", name)).GetProperty("facts").GetRawText();
    }

    [Fact]
    public async Task CommitWithASecretInItsMessage_OrFilesThatContradictItsProof_IsLeftOut()
    {
        await using var lab = await LabUnderTest.StartAsync(start: DaemonStart.WithHistory);
        var token = "hf_" + string.Concat(Enumerable.Repeat("aB3", 12));
        var sound = Commit(lab, null, (Weights, new('a', 50_000)), (Card, "first"));
        var leak = new HubRepository(Model, Commit(lab, sound, (Card, "second")).Folder, sound, $"Use {token}");
        var forged = Commit(lab, leak, (Card, "third"));
        var head = Commit(lab, forged, (Card, "fourth"));
        await File.WriteAllTextAsync(Path.Combine(forged.Folder, Card), "not what was committed");
        lab.Hub.Add(head);

        (await lab.AddAsync()).Succeeded();
        await WaitForWalksAsync(lab, 1);

        Assert.Equal([sound.Commit, head.Commit], await ListCommitsAsync(lab.Swarm[0]));
        await AssertLacksAsync(lab.Swarm[0], token);
    }

    [Fact]
    public async Task DonorThatDeclinesCode_StoresACleanMain_ButNotTheCommitsWithCode()
    {
        await using var lab = await LabUnderTest.StartAsync(start: DaemonStart.WithHistory);
        var named = Commit(lab, null, (Weights, new('a', 50_000)), ("train.py", "declined 1"));
        var earlier = Commit(lab, named, ("train.py", null), (Config, AutoMap), (Code, "declined 2"));
        var clean = Commit(lab, earlier, (Config, null), (Code, null));
        lab.Hub.Add(Commit(lab, clean, (Card, "card")));
        (await lab.AddAsync()).Succeeded();
        await WaitForWalksAsync(lab, 1);
        (await lab.AddAsync($"{Model}@{named.Commit}")).Succeeded();
        await lab.Swarm[0].AskAsync("network", "set", "--copies", "2");
        await lab.Swarm.AddNodesAsync(1);
        var friend = lab.Swarm[1];
        await friend.AskAsync("decline", "--hazard", "contains-code");
        await lab.Swarm.JoinAsync([friend]);

        await lab.Swarm.DonateAsync(1, "50MB");
        await lab.Swarm.WaitUntilHeldAsync(friend, Model);
        await lab.Swarm.UntilAsync(
            async () => (await friend.RunAsync("health", $"{Model}@{clean.Commit}")).ExitCode == 0, "the history");

        await friend.AskAsync("verify");
        await AssertLacksAsync(friend, "declined");
        Assert.DoesNotContain("commit-missing", await lab.Swarm.GetProblemsAsync(1));
    }

    [Fact]
    public async Task AcceptedProposal_GainsNoHistory_UntilTheCuratorChoosesItsHub()
    {
        await using var lab = await LabUnderTest.StartAsync(nodes: 2, DaemonStart.WithHistory);
        await using var ownHub = await HubUnderTest.StartAsync();
        var first = Commit(lab, null, (Weights, new('a', 50_000)), (Card, "first"));
        lab.Hub.Add(Commit(lab, first, (Card, "second")));
        ownHub.Add(Commit(lab, null, (Weights, new('b', 50_000))) with { Name = "lab/other" });
        var founder = lab.Swarm[0];

        var preview = (await lab.AddAsync(node: 1, options: "--dry-run")).Succeeded();
        Assert.DoesNotContain("earlier commits", preview.Output, StringComparison.Ordinal);
        (await lab.AddAsync(node: 1)).Succeeded();
        await lab.Swarm.UntilAsync(
            async () => (await founder.RunAsync("proposals", "accept", Model)).ExitCode == 0, "the proposal");
        await lab.Swarm.WaitUntilHeldAsync(founder, Model);
        // Each walk of another model is part of a round that also considers this one.
        for (var round = 1; round <= 2; round++)
        {
            await founder.AskAsync("add", "lab/other", "--hub", ownHub.Url);
            await WaitForLogAsync(lab, "Finished reading the history of lab/other", round);
        }
        Assert.Equal(0, lab.Hub.CountRequests("commits"));

        Assert.Contains("earlier commits", (await lab.AddAsync()).Succeeded().Output, StringComparison.Ordinal);
        await WaitForLogAsync(lab, $"Finished reading the history of {Model}@", 1);
        Assert.Contains(first.Commit, await ListCommitsAsync(founder));
    }

    [Fact]
    public async Task History_IsOffByDefault_AndThePreviewsFollowTheSetting()
    {
        await using var lab = await LabUnderTest.StartAsync();
        var (node, config) = (lab.Swarm[0], lab.Swarm.At("config.toml"));
        await File.WriteAllTextAsync(config, "");
        await node.StopAsync();
        await node.RestartAsync(new DaemonStart { Config = config });
        var first = Commit(lab, null, (Weights, new('a', 50_000)), (Card, "first"));
        lab.Hub.Add(Commit(lab, first, (Card, "second")));
        string[][] previews = [["add", Model], ["follow", "lab"]];

        foreach (var command in previews) Assert.False(await MentionsHistoryAsync(command));
        (await lab.AddAsync()).Succeeded();
        await lab.Swarm.WaitUntilHeldAsync(node, Model);
        Assert.Equal(0, lab.Hub.CountRequests("commits"));

        await node.AskAsync("config", "set", "catalogue.earlier-commits", "true");
        foreach (var command in previews) Assert.True(await MentionsHistoryAsync(command));
        await WaitForWalksAsync(lab, 1);
        Assert.Contains(first.Commit, await ListCommitsAsync(node));

        async Task<bool> MentionsHistoryAsync(string[] command) =>
            (await node.RunAsync([.. command, "--hub", lab.Hub.Url, "--dry-run"])).Succeeded().Output
                .Contains("earlier commits", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Endpoint_AskedForAnEarlierCommit_GivesTheCommandThatAddsIt()
    {
        await using var lab = await LabUnderTest.StartAsync();
        var first = Commit(lab, null, (Weights, new('a', 50_000)), (Card, "first"));
        lab.Hub.Add(Commit(lab, first, (Card, "second")));
        (await lab.AddAsync()).Succeeded();
        using var http = new HttpClient();
        var url = new Uri($"http://127.0.0.1:{lab.Swarm[0].HttpPort}/{Model}/resolve/{first.Commit}/{Card}");

        using var missing = await http.GetAsync(url);
        var command = missing.Headers.GetValues("X-Error-Message").Single().Split('`')
            .Single(part => part.StartsWith("weightswarm add ", StringComparison.Ordinal));
        await lab.Swarm[0].AskAsync(command.Split(' ')[1..]);

        Assert.Equal("first", await http.GetStringAsync(url));
    }

    [Fact]
    public async Task LostFileOfAnEarlierCommit_ComesBack_WhenTheModelIsAddedAgain()
    {
        await using var lab = await LabUnderTest.StartAsync(start: DaemonStart.WithHistory);
        var first = Commit(lab, null, (Weights, new('a', 50_000)), (Card, "the first edition"));
        lab.Hub.Add(Commit(lab, first, (Card, "second")));
        var node = lab.Swarm[0];
        (await lab.AddAsync()).Succeeded();
        await WaitForWalksAsync(lab, 1);
        await node.StopAsync();
        var hash = Hash256.Compute(first.Read(Card));
        foreach (var folder in new[] { node.State, lab.Swarm.GetDonation(0) })
            Array.ForEach(Directory.GetFiles(folder, $"*{hash}*", SearchOption.AllDirectories), File.Delete);
        await node.RestartAsync(DaemonStart.WithHistory);
        await lab.Swarm.WaitUntilHeldAsync(node, Model);
        var damaged = await node.RunAsync("verify");
        Assert.NotEqual(0, damaged.ExitCode);
        Assert.Contains($"add {Model}@{first.Commit}", damaged.Output, StringComparison.Ordinal);

        (await lab.AddAsync()).Succeeded();

        await lab.Swarm.UntilAsync(async () => (await node.RunAsync("verify")).ExitCode == 0, "the repair");
        await AssertRestoresAsync(node, $"{Model}@{first.Commit}", first);
    }

    [Fact]
    public async Task Mirror_CopiesOnlyTheHistoryThatPassesTheRule()
    {
        await using var lab = await LabUnderTest.StartAsync(start: DaemonStart.WithHistory);
        await using var mirror = await Swarm.StartAsync(nodes: 1, copies: 1, start: DaemonStart.WithHistory);
        await using var site = await MirroredSite.StartAsync();
        var withTable = Commit(lab, null, (Weights, new('a', 50_000)), (Table, "withheld"));
        var withScript = Commit(lab, withTable, (Table, null), ("train.py", "pass"));
        var withCode = Commit(lab, withScript, ("train.py", null), (Config, AutoMap), (Code, "pass"));
        var head = Commit(lab, withCode, (Config, null), (Code, null));
        lab.Hub.Add(head);
        foreach (var commit in new[] { head, withTable, withScript, withCode })
            (await lab.AddAsync($"{Model}@{commit.Commit}")).Succeeded();
        await lab.Swarm[0].AskAsync("publish", lab.Swarm.At("site"));
        site.Serve(lab.Swarm.At("site"));
        // Version 0.6 published all of these commits as history.
        var entry = SiteCatalogueCodec.Read(File.ReadAllBytes(lab.Swarm.At("site", SiteLayout.Catalogue)), out _)!
            .Models.Single().Entry;
        var history = entry.Attachments.Select(commit => commit with { IsHistory = true });
        site.Models.Add(new(entry with { Attachments = [.. history] }));
        site.Seeders.Add($"127.0.0.1:{lab.Swarm[0].TorrentPort}");
        site.Publish();
        await mirror.DonateAsync(0, "50MB");

        var preview = (await mirror[0].RunAsync("follow", site.Url, "--dry-run")).Succeeded();
        await mirror[0].AskAsync("follow", site.Url);
        await mirror.WaitUntilHeldAsync(mirror[0], Model);

        Assert.Contains("earlier commits", preview.Output, StringComparison.Ordinal);
        Assert.Equal([withCode.Commit, head.Commit], await ListCommitsAsync(mirror[0]));
        await AssertLacksAsync(mirror[0], "withheld");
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

    private static async Task AssertLacksAsync(DaemonProcess node, string text) =>
        Assert.Equal(1, (await RunResult.RunAsync("grep", ["-rq", text, $"{node.State}/content"])).ExitCode);

    private static async Task AssertRestoresAsync(DaemonProcess node, string name, HubRepository commit)
    {
        using var target = new WorkFolder();
        var restored = await node.AskAsync("restore", name, target.At("model"));
        ModelFolder.AssertSame(commit.Folder, target.At("model"));
        Assert.Equal(commit.Commit, restored.GetProperty("proof").GetProperty("commit").GetString());
    }
}
