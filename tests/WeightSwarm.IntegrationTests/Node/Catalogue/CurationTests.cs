using System.Net;
using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Catalogue;

/// <summary>
/// Who may add to the catalogue: the founder, the curators it appoints, and other nodes through proposals.
/// </summary>
public sealed class CurationTests
{
    private const string Model = "org/model";

    [Fact]
    public async Task Proposal_AcceptedByCurator_IsReplicated()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 2);
        var folder = ModelFolder.Create(swarm.At("model"), seed: 1, shards: 2, ModelFolder.MiB);
        await swarm.DonateAsync(2, "100MB");
        await swarm[0].AskAsync("network", "curator", "add", swarm[1].Id, "--scope", "org/", "--budget", "10MB");
        await WaitForListAsync(swarm, 1, "curators", c => c.Count == 2 && c[1].GetProperty("self").GetBoolean());

        var proposed = await swarm.AddAsync(2, folder, Model);
        Assert.True(proposed.GetProperty("proposed").GetBoolean());
        Assert.Equal(3, (await swarm[2].RunAsync("health", Model)).ExitCode);
        // The proposal and its seeded files survive a restart of the proposer.
        await swarm[2].KillAsync();
        await swarm[2].RestartAsync();
        await swarm.WaitForPeersAsync(swarm[1], 2);
        await WaitForListAsync(swarm, 1, "proposals", p => p.Count == 1);
        Assert.Contains("proposals-wait", await swarm.GetProblemsAsync(1));
        await AcceptAsync(swarm, 1);
        await swarm.UntilAsync(
            async () => !(await swarm.GetProblemsAsync(1)).Contains("proposals-wait"),
            "the proposals-wait problem to clear");
        await swarm.DonateAsync(0, "100MB");
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        await swarm[2].KillAsync();
        await swarm[1].AskAsync("restore", Model, swarm.At("restored"));
        ModelFolder.AssertSame(folder, swarm.At("restored"));
        Assert.Empty(await ListAsync(swarm[0], "proposals"));
        var curator = (await ListAsync(swarm[0], "curators"))[1];
        Assert.Equal((1, 0), (GetInt(curator, "models"), GetInt(curator, "over_budget")));
    }

    [Fact]
    public async Task Proposal_IsReviewedWithoutBeingCatalogued_AndOnlyTheReviewedOneIsAccepted()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 2);
        var folder = ModelFolder.Create(swarm.At("model"), seed: 1, shards: 2, ModelFolder.MiB);
        await File.WriteAllTextAsync(Path.Combine(folder, "notes.txt"), "#!/bin/sh\n");
        await swarm.AddAsync(1, folder, Model, "--copies", "64");
        foreach (var node in new[] { 0, 2 }) await WaitForListAsync(swarm, node, "proposals", p => p.Count == 1);

        var shown = await swarm[0].AskAsync("show", Model);
        var id = shown.GetProperty("model").GetProperty("info_hash_v2").GetString()!;
        Assert.Contains("notes.txt", $"{shown.GetProperty("files")}");
        Assert.Contains("64 copies", $"{shown.GetProperty("proposal").GetProperty("effects")}");
        var restored = await swarm[0].AskAsync("restore", Model, swarm.At("review"));
        Assert.Contains("contains-code: 'notes.txt'", $"{restored.GetProperty("hazards")}");
        ModelFolder.AssertSame(folder, swarm.At("review"));
        Assert.Empty((await swarm[0].AskAsync("ls")).GetProperty("models").EnumerateArray());
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{swarm[0].HttpPort}") };
        using var served = await http.GetAsync(new Uri($"/{Model}/resolve/main/notes.txt", UriKind.Relative));
        Assert.Equal(HttpStatusCode.NotFound, served.StatusCode);
        (await swarm[2].RunAsync("restore", Model, swarm.At("member"))).Failed(3, "no-such-model");
        await swarm[2].AskAsync("show", id);

        await swarm[1].AskAsync("unshare", Model);
        var swapped = ModelFolder.Create(swarm.At("swapped"), seed: 2, shards: 1, ModelFolder.MiB);
        await swarm.AddAsync(1, swapped, Model, "--revision", "two");
        await WaitForListAsync(swarm, 0, "proposals", p => p is [var one] && $"{one.GetProperty("revision")}" == "two");
        (await swarm[0].RunAsync("proposals", "accept", Model)).Failed(5, "proposal-changed", "proposals show");

        var own = ModelFolder.Create(swarm.At("own"), seed: 3, shards: 1, ModelFolder.MiB);
        await swarm.AddAsync(0, own, Model);
        await swarm[0].AskAsync("restore", Model, swarm.At("catalogued"));
        ModelFolder.AssertSame(own, swarm.At("catalogued"));
        (await swarm[0].RunAsync("restore", $"{Model}@two", swarm.At("two"))).Failed(3, "no-such-model", "proposed");
        Assert.Contains("becomes main", $"{await swarm[0].AskAsync("proposals", "show", Model)}");
        await swarm[0].AskAsync("proposals", "accept", Model);
    }

    [Fact]
    public async Task Proposal_Rejected_ReportsReasonToProposer()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        var folder = ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, ModelFolder.MiB);
        await swarm.AddAsync(1, folder, Model);
        (await swarm[1].RunAsync("proposals", "accept", Model)).Failed(5, "no-curator", Model);
        (await swarm[1].RunAsync("proposals", "refuse", Model, "--reason", "x")).Failed(5, "no-curator", Model);
        await WaitForListAsync(swarm, 0, "proposals", p => p.Count == 1);
        await swarm[0].AskAsync("proposals", "refuse", Model, "--reason", "its licence forbids copies");
        await WaitForListAsync(swarm, 1, "proposals",
            p => p.Count == 1 && p[0].GetProperty("refusal").GetString() == "its licence forbids copies");
        (await swarm[0].RunAsync("proposals", "accept", "org/other")).Failed(3, "no-such-proposal", "org/other");
    }

    [Fact]
    public async Task Curator_IsLimitedByScopeBudgetAndTerm()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1);
        var small = ModelFolder.Create(swarm.At("small"), seed: 1, shards: 1, ModelFolder.MiB);
        var large = ModelFolder.Create(swarm.At("large"), seed: 2, shards: 3, ModelFolder.MiB);
        await swarm[0].AskAsync("network", "curator", "add", swarm[1].Id[..10], "--scope", "org/", "--budget", "2MB");
        await WaitForListAsync(swarm, 1, "curators", c => c.Count == 2);
        Assert.False((await swarm.AddAsync(1, small, "org/small")).GetProperty("proposed").GetBoolean());
        (await swarm[1].RunAsync("add", large, "--name", "org/large", "--licence", "MIT"))
            .Failed(5, "over-budget", "org/large", "2.0 MB");
        Assert.True((await swarm.AddAsync(1, large, "else/large")).GetProperty("proposed").GetBoolean());

        (await swarm[1].RunAsync("network", "curator", "add", swarm[0].Id)).Failed(5, "no-founder", "founder");
        (await swarm[0].RunAsync("network", "curator", "add", "zzzzzzzzzz")).Failed(3, "no-such-node", "zzzzzzzzzz");
        (await swarm[0].RunAsync("network", "curator", "remove", swarm[0].Id)).Failed(3, "no-such-node", "curator");

        await swarm.WaitForCopiesAsync(swarm[0], "org/small", 1);
        // After a one-second term the key is removed. The curator's models stay, but it cannot add more.
        await swarm[0].AskAsync("network", "curator", "add", swarm[1].Id, "--for", "1s");
        await WaitForListAsync(swarm, 1, "curators", c => c.Count == 1);
        Assert.Equal(1, (await swarm[0].AskAsync("ls")).GetProperty("models").GetArrayLength());
        var third = ModelFolder.Create(swarm.At("third"), seed: 3, shards: 1, ModelFolder.MiB);
        Assert.True((await swarm.AddAsync(1, third, "org/third")).GetProperty("proposed").GetBoolean());
    }

    /// <summary>A key is stolen: models added earlier stay in the catalogue, and the thief's are dropped.</summary>
    [Fact]
    public async Task Revocation_DropsOnlyLaterModels_AndDeletesNoFiles()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 2);
        var folder = ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, ModelFolder.MiB);
        var junk = ModelFolder.Create(swarm.At("junk"), seed: 2, shards: 1, ModelFolder.MiB);
        await swarm.DonateAsync(2, "100MB");
        await swarm[0].AskAsync("network", "curator", "add", swarm[1].Id);
        await WaitForListAsync(swarm, 1, "curators", c => c.Count == 2);
        await swarm.AddAsync(1, folder, Model);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        var listed = (await swarm[0].AskAsync("ls")).GetProperty("models")[0];
        var added = listed.GetProperty("added_at").GetDateTimeOffset();
        await swarm.AddAsync(1, junk, "evil/junk");
        await swarm.WaitForCopiesAsync(swarm[0], "evil/junk", 2);

        var since = added.AddMilliseconds(1).ToString("O");
        var removed = await swarm[0].AskAsync("network", "curator", "remove", swarm[1].Id, "--since", since);
        Assert.Equal((1, 1), (GetInt(removed, "taken_over"), GetInt(removed, "dropped")));
        foreach (var node in swarm.Nodes)
            await swarm.UntilAsync(async () =>
            {
                var names = (await node.AskAsync("ls")).GetProperty("models").EnumerateArray()
                    .Where(m => m.GetProperty("state").GetString() != "local")
                    .Select(m => m.GetProperty("name").GetString()).ToList();
                return names.SequenceEqual([Model]);
            }, "the catalogue without the junk", Model);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        // The volunteer still stores the files of both models.
        Assert.Equal(2, Directory.EnumerateFiles(swarm.GetDonation(2), "*.bin", SearchOption.AllDirectories).Count());
        var again = ModelFolder.Create(swarm.At("again"), seed: 3, shards: 1, ModelFolder.MiB);
        Assert.True((await swarm.AddAsync(1, again, "org/again")).GetProperty("proposed").GetBoolean());
    }

    [Fact]
    public async Task Revocation_AcceptsADurationAsItsTime()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1);
        await swarm[0].AskAsync("network", "curator", "add", swarm[1].Id);
        await WaitForListAsync(swarm, 1, "curators", c => c.Count == 2);
        await swarm.AddAsync(1, ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, ModelFolder.MiB), Model);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 1);

        var removed = await swarm[0].AskAsync("network", "curator", "remove", swarm[1].Id, "--since", "7d");

        Assert.Equal((0, 1), (GetInt(removed, "taken_over"), GetInt(removed, "dropped")));
    }

    [Fact]
    public async Task Withdraw_RemovesModelFromCatalogue_AndKeepsCopiesForReuse()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        var folder = ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, ModelFolder.MiB);
        await swarm.DonateAsync(1, "100MB");
        await swarm.AddAsync(0, folder, Model);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        (await swarm[1].RunAsync("withdraw", Model)).Failed(5, "no-curator", Model);
        await swarm[0].AskAsync("withdraw", Model);
        await swarm.UntilAsync(
            async () => (await swarm[1].RunAsync("health", Model)).ExitCode == 3, "the model to leave the catalogue");
        Assert.Single(Directory.EnumerateFiles(swarm.GetDonation(1), "*.bin", SearchOption.AllDirectories));

        var received = await swarm[1].GetReceivedBytesAsync();
        await swarm.AddAsync(0, folder, Model);
        await swarm.WaitForCopiesAsync(swarm[1], Model, 2);
        Assert.Equal(received, await swarm[1].GetReceivedBytesAsync());
    }

    private static int GetInt(JsonElement element, string name) => element.GetProperty(name).GetInt32();

    /// <summary>Retries, because the proposer may still be restarting.</summary>
    private static Task AcceptAsync(Swarm swarm, int node) => swarm.UntilAsync(
        async () =>
        {
            var accepted = await swarm[node].RunAsync("proposals", "accept", Model);
            Assert.True(accepted.ExitCode is 0 or 7, accepted.ToString());
            return accepted.ExitCode == 0;
        }, "the proposal to be accepted", Model);

    private static async Task<List<JsonElement>> ListAsync(DaemonProcess node, string list)
    {
        string[] command = list == "curators" ? ["network", "curator", "list"] : [list];
        return [.. (await node.AskAsync(command)).GetProperty(list).EnumerateArray()];
    }

    private static Task WaitForListAsync(Swarm swarm, int node, string list, Func<List<JsonElement>, bool> condition) =>
        swarm.UntilAsync(
            async () => await ListAsync(swarm[node], list) is { Count: > 0 } found && condition(found),
            $"{list} to arrive");
}
