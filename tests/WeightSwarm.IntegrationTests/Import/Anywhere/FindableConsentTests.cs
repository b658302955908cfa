using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Support;
using static WeightSwarm.IntegrationTests.Import.Anywhere.VanishedModelTests;

namespace WeightSwarm.IntegrationTests.Import.Anywhere;

/// <summary>A node discloses only proved public models, and only with consent.</summary>
public sealed class FindableConsentTests
{
    private const int Holder = 1, Upgraded = 2, Stranger = 3;

    [NamespaceFact]
    public async Task Node_DisclosesOnlyProvedPublicModels_AndNoneAfterAnUpgrade()
    {
        await using var nodes = new LoneNodes();
        await nodes.StartAsync();
        var (work, seed) = (nodes.Work, 0);
        HubRepository Create(string name) => CreateCommit(work.At(name), ++seed, $"lab/{name}");
        // A key that an earlier start created is what marks an upgrade.
        Directory.CreateDirectory(work.At($"n{Upgraded}"), (UnixFileMode)0b111_000_000);
        NodeKey.LoadOrCreate(work.At($"n{Upgraded}", "node.key")).Dispose();
        var (holder, upgraded) = (await nodes.AddNodeAsync(Holder), await nodes.AddNodeAsync(Upgraded));
        await nodes.Internet.AddServerAsync(Stranger);
        var (open, unproved) = (Create("open"), Create("unproved"));
        await nodes.AddFromHubAsync(holder, Create("gated") with { IsGated = true });
        await holder.AskAsync(
            "add", unproved.Folder, "--name", unproved.Name, "--revision", unproved.Commit, "--licence", "MIT");
        await nodes.AddFromHubAsync(holder, Create("withdrawn"));
        await holder.AskAsync("withdraw", "lab/withdrawn");
        await nodes.AddFromHubAsync(holder, open);
        var hash = GetText(await nodes.AddFromHubAsync(upgraded, open), "info_hash_v1");
        var gatedEdit = CreateCommit(work.At("edit"), seed: 1, open.Name) with { IsGated = true };
        await nodes.AddFromHubAsync(holder, gatedEdit);
        foreach (var gated in new[] { "lab/gated", $"{open.Name}@{gatedEdit.Commit}" })
            await holder.AskAsync("show", gated, "--proof");

        // Names are announced before torrents.
        var key = LoneNodes.GetKey(open.Name);
        await nodes.WaitForAnnounceAsync(Holder, key);
        await nodes.WaitForAnnounceAsync(Upgraded, hash);
        Assert.False(nodes.HasAnnounced(Upgraded, key));
        string[] hidden = ["lab/gated", "lab/unproved", "lab/withdrawn"];
        Assert.DoesNotContain(hidden[..2], name => nodes.HasAnnounced(Holder, LoneNodes.GetKey(name)));
        foreach (var name in hidden) await nodes.AnnounceAsync(LoneNodes.GetKey(name), [GetAddress(Holder)], Holder);
        await nodes.AnnounceAsync(key, [GetAddress(Upgraded)], Upgraded);
        var results = await Task.WhenAll(hidden.Prepend(open.Name).Select(FindAsync));
        Assert.Equal(GetAddress(Holder), GetOnlyAddress(results[0]));
        Assert.All(results[1..], result => Assert.Contains("of the 1 address", result.ErrorMessage));
        Assert.DoesNotContain("not-findable", $"{await holder.AskAsync("status")}");

        var note = Assert.Single(
            (await upgraded.AskAsync("status")).GetProperty("troubles").EnumerateArray(),
            problem => GetText(problem, "name") == "not-findable");
        await upgraded.AskAsync([.. GetText(note, "remedy").Split('`')[1].Split(' ').SkipWhile(w => w != "config")]);
        await holder.AskAsync("config", "set", "network.findable", "false", "--config", $"{holder.State}.toml");
        Assert.Equal(GetAddress(Upgraded), GetOnlyAddress(await FindAsync(open.Name)));
        Assert.DoesNotContain("not-findable", $"{await upgraded.AskAsync("status")}");

        Task<RunResult> FindAsync(string name) => nodes.RunAsync(Stranger, "find", name, "--anywhere");
    }

    private static string? GetOnlyAddress(RunResult result)
    {
        var commit = Assert.Single(result.Succeeded().Json.GetProperty("found").EnumerateArray());
        return Assert.Single(commit.GetProperty("addresses").EnumerateArray()).GetString();
    }
}
