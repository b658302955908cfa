using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Membership;

/// <summary>Running daemons change the network rules, leave, join another network and create a successor.</summary>
public sealed class NetworkChangeTests
{
    [Fact]
    public async Task ChangedRules_AreFollowed_AndASuccessorKeepsRulesCatalogueAndCopies()
    {
        await using var swarm = new Swarm();
        await swarm.AddNodesAsync(3);
        var (founder, donor, successor) = (swarm[0], swarm[1], swarm[2]);
        await founder.AskAsync("network", "create", "first", "--private", "--copies", "1", "--pace", "drill");
        await swarm.JoinAsync([donor, successor]);
        var folder = await AddAsync(swarm, 0, 0);
        await swarm.DonateAsync(1, "100MB");
        (await donor.RunAsync("network", "set", "--copies", "2")).Failed(5, "no-founder", "--from-current");
        await founder.AskAsync("network", "set", "--copies", "2", "--domains", "node");
        await swarm.WaitForCopiesAsync(successor, "org/m0", 2);

        await founder.AskAsync("network", "curator", "add", donor.Id);
        await donor.WaitUntilCuratorAsync();
        await AddAsync(swarm, 1, 1);
        (await donor.RunAsync("network", "set", "--model", "m0", "--copies", "9")).Failed(5, "not-yours", "founder");
        Assert.Equal(9, await SetCopiesAsync(donor, "m1", "9"));
        Assert.Equal(2, await SetCopiesAsync(donor, "m1", "default"));
        Assert.Equal(4, await SetCopiesAsync(founder, "m0", "4"));
        Assert.Equal(3, await SetCopiesAsync(donor, "m1", "3"));
        await swarm.UntilAsync(
            async () => await ListAsync(successor, "target_copies") is ["org/m0 4", "org/m1 3"], "the new targets");
        var (dates, rules) = (await ListAsync(successor, "added_at"), await GetRulesAsync(successor));
        await founder.KillAsync();

        await successor.AskAsync("network", "create", "second", "--from-current", "--yes");
        await donor.AskAsync("network", "join", await InviteAsync(successor), "--yes");

        // The donor is the only holder, so it cannot have downloaded its copies again.
        await swarm.WaitForCopiesAsync(successor, "org/m0", 1);
        await swarm.WaitForCopiesAsync(successor, "org/m1", 1);
        Assert.Equal(dates, await ListAsync(donor, "added_at"));
        Assert.Equal(["org/m0 4", "org/m1 3"], await ListAsync(donor, "target_copies"));
        Assert.Equal(rules, await GetRulesAsync(donor));
        Assert.Empty(await GetProposalsAsync(donor));
        Assert.False((await donor.AskAsync("network")).GetProperty("network").GetProperty("curator").GetBoolean());
        await successor.AskAsync("restore", "org/m0", swarm.At("restored"));
        ModelFolder.AssertSame(folder, swarm.At("restored"));

        await AddAsync(swarm, 1, 2);
        await swarm.UntilAsync(async () => (await GetProposalsAsync(successor)).Count == 1, "the proposal");
        await donor.AskAsync("network", "leave", "--yes");
        await swarm.UntilAsync(
            async () => (await GetProposalsAsync(successor)).Count == 0, "the proposal to be retracted");
    }

    [Fact]
    public async Task SolePrivateFounder_JoinsAnotherNetwork_ProposesItsModels_AndCanReturn()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1);
        await swarm.AddNodesAsync(1);
        var (friend, owner, invite) = (swarm[0], swarm[1], await swarm.InviteAsync());
        await owner.AskAsync("network", "create", "alone", "--private");
        for (var model = 0; model < 19; model++) await AddAsync(swarm, 1, model);
        await owner.AskAsync("withdraw", "org/m18");
        var dates = await ListAsync(owner, "added_at");
        (await owner.RunAsync("network", "join", invite)).Failed(5, "has-network", "--yes");
        (await owner.RunAsync("network", "join", invite[..^3], "--yes")).Failed(2, "bad-invite");
        (await owner.RunAsync("network", "join", invite, "--yes", "--offer", "no/such")).Failed(3, "no-such-model");

        var left = (await owner.AskAsync("network", "join", invite, "--yes", "--offer-all")).GetProperty("left");
        Assert.Equal(18, left.GetProperty("last_copies").GetArrayLength());
        Assert.Empty(await GetProposalsAsync(owner));
        await owner.AskAsync("network", "offer", "--all", "--include-private");
        await swarm.UntilAsync(async () => (await GetProposalsAsync(friend)).Count == 16, "16 proposals");
        Assert.Equal(2, (await GetProposalsAsync(owner)).Count(p => p.GetProperty("queued").GetBoolean()));

        await friend.AskAsync("proposals", "accept", "org/m5");
        await owner.KillAsync();
        await friend.AskAsync("proposals", "refuse", "org/m3", "--reason", "too small");
        await owner.RestartAsync();
        await swarm.UntilAsync(
            async () => (await GetProposalsAsync(friend)).Count(p => GetRefusal(p) is null) == 16, "the queued ones");
        Assert.Equal(["too small"], (await GetProposalsAsync(owner)).Select(GetRefusal).OfType<string>());
        await swarm.WaitForCopiesAsync(friend, "org/m5", 1);
        await owner.AskAsync("restore", "org/m3", swarm.At("refused"));
        ModelFolder.AssertSame(swarm.At("m3"), swarm.At("refused"));

        await owner.AskAsync("network", "join", left.GetProperty("invite").GetString()!, "--yes");
        Assert.Equal(dates, await ListAsync(owner, "added_at"));
        await owner.AskAsync("network", "set", "--copies", "1");
        Assert.Empty(await GetProposalsAsync(owner));
    }

    [Fact]
    public async Task Leave_WithProductionTimings_StopsCountingCopyImmediately_AndKeepsFiles()
    {
        await using var swarm = new Swarm();
        await swarm.AddNodesAsync(2);
        var (leaver, other) = (swarm[0], swarm[1]);
        await leaver.AskAsync("network", "create", "first");
        var folder = await AddAsync(swarm, 0, 0);
        var deleted = await AddAsync(swarm, 0, 1);
        await swarm.JoinAsync([other]);
        await swarm.WaitForCopiesAsync(other, "org/m0", 1);
        (await leaver.RunAsync("network", "leave")).Failed(1, "not-confirmed", "--yes");

        await leaver.AskAsync("network", "leave", "--yes");

        await swarm.UntilAsync(
            async () => (await Swarm.GetHealthAsync(other, "org/m0")).GetProperty("copies").GetProperty("counted")
                .GetInt32() == 0, "the copy to stop counting");
        await leaver.KillAsync();
        Directory.Delete(deleted, recursive: true);
        await leaver.RestartAsync();
        (await leaver.RunAsync("network", "leave", "--yes")).Failed(5, "no-network");
        await leaver.AskAsync("restore", "org/m0", swarm.At("restored"));
        ModelFolder.AssertSame(folder, swarm.At("restored"));
        await leaver.AskAsync("network", "create", "second");
        var offered = (await leaver.AskAsync("network", "offer", "--all")).GetProperty("models").EnumerateArray();
        Assert.Equal(["catalogued", "not-offered"], offered.Select(model => model.GetProperty("state").GetString()));
        await swarm.WaitForCopiesAsync(leaver, "org/m0", 1);
    }

    [Fact]
    public async Task DonateZero_AfterLeaving_ErasesOnlyConfirmedCopies_AndNamesTheLastOnes()
    {
        await using var swarm = new Swarm();
        await swarm.AddNodesAsync(2);
        var (founder, leaver) = (swarm[0], swarm[1]);
        await founder.AskAsync("network", "create", "first", "--copies", "2", "--pace", "drill", "--domains", "node");
        await swarm.JoinAsync([leaver]);
        await swarm.DonateAsync(1, "100MB");
        await founder.AskAsync("network", "curator", "add", leaver.Id);
        await leaver.WaitUntilCuratorAsync();
        string[] folders = [await AddAsync(swarm, 0, 0), await AddAsync(swarm, 0, 1), await AddAsync(swarm, 1, 2)];
        await swarm.WaitForCopiesAsync(leaver, "org/m0", 2);
        await swarm.WaitForCopiesAsync(leaver, "org/m1", 2);
        await founder.AskAsync("unshare", "org/m1");
        await swarm.UntilAsync(
            async () => (await Swarm.GetHealthAsync(leaver, "org/m1")).GetProperty("copies").GetProperty("counted")
                .GetInt32() == 1, "the founder's copy to go");
        await leaver.AskAsync("network", "leave", "--yes");
        var donation = swarm.GetDonation(1);
        await leaver.AskAsync("donate", "0", donation, "--yes");
        Assert.Equal(2, Directory.GetFiles(donation, "*.bin", SearchOption.AllDirectories).Length);

        var result = await CommandLineUnderTest.RunAsync(
            ["--state", leaver.State, "donate", "0", donation], answers: "y\n");

        result.Succeeded();
        Assert.Matches(@"last copy of 1 model: org/m1@\w+\.", result.Error);
        Assert.Contains("Erased 2 models", result.Output, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(donation, "*.bin", SearchOption.AllDirectories));
        Assert.Equal(["org/m2 local"], await ListAsync(leaver, "state"));
        await leaver.AskAsync("restore", "org/m2", swarm.At("restored"));
        ModelFolder.AssertSame(folders[2], swarm.At("restored"));
    }

    [Fact]
    public async Task Leave_DuringADrain_OffersToEraseWhatIsLeft()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        await swarm.DonateAsync(1, "100MB");
        await AddAsync(swarm, 0, 0);
        await swarm.WaitForCopiesAsync(swarm[1], "org/m0", 2);
        // Nobody can take the copy now.
        await swarm[0].KillAsync();
        await swarm[1].AskAsync("drain", "--yes");

        var result = await CommandLineUnderTest.RunAsync(
            ["--state", swarm[1].State, "network", "leave"], answers: "y\ny\n");

        result.Succeeded();
        Assert.Contains("Erased 1 model", result.Error, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(swarm.GetDonation(1), "*.bin", SearchOption.AllDirectories));
    }

    private static async Task<string> AddAsync(Swarm swarm, int node, int model)
    {
        var folder = ModelFolder.Create(swarm.At($"m{model}"), seed: model, shards: 1, 5000 + model);
        await swarm.AddAsync(node, folder, $"org/m{model}");
        return folder;
    }

    private static async Task<int> SetCopiesAsync(DaemonProcess node, string model, string copies) =>
        (await node.AskAsync("network", "set", "--model", model, "--copies", copies))
            .GetProperty("target_copies").GetInt32();

    private static async Task<string> InviteAsync(DaemonProcess node) =>
        (await node.AskAsync("invite")).GetProperty("invite").GetString()!;

    private static async Task<List<string>> ListAsync(DaemonProcess node, string field) =>
    [
        .. (await node.AskAsync("ls")).GetProperty("models").EnumerateArray()
            .Select(model => $"{model.GetProperty("name")} {model.GetProperty(field)}").Order(StringComparer.Ordinal),
    ];

    private static async Task<List<string>> GetRulesAsync(DaemonProcess node) =>
    [
        .. (await node.AskAsync("network")).GetProperty("network").EnumerateObject()
            .Where(field => field.Name is "copies" or "pace" or "domains" or "slice_bytes" or "private")
            .Select(field => field.ToString()),
    ];

    private static async Task<List<JsonElement>> GetProposalsAsync(DaemonProcess node) =>
        [.. (await node.AskAsync("proposals")).GetProperty("proposals").EnumerateArray()];

    private static string? GetRefusal(JsonElement proposal) => proposal.GetProperty("refusal").GetString();
}
