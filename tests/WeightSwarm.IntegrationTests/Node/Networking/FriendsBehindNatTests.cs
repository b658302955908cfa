using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Networking;

/// <summary>
/// A server that donates nothing and four homes whose routers open no port, two of them symmetric. Daemon options and
/// network rules are the defaults, except for the timings and the number of copies.
/// </summary>
public sealed class FriendsBehindNatTests
{
    private const int Server = 0, Owner = 1, First = 2, Second = 3, Third = 4;
    private const string Model = FriendsNetwork.Model;

    [NamespaceFact]
    public async Task Model_IsCopiedAuditedRepairedDrainedAndRestored_AcrossRelayRestart()
    {
        await using var friends = new FriendsNetwork();
        var (internet, swarm) = (friends.Internet, friends.Swarm);
        await friends.StartAsync(
            await internet.AddServerAsync(Server), await internet.AddHomeAsync(Owner, symmetric: true),
            await internet.AddHomeAsync(First, symmetric: true), await internet.AddHomeAsync(Second),
            await internet.AddHomeAsync(Third));
        await friends.AddModelAsync(Owner, mebibytes: 4);

        // The homes donate one after another, so that each copy has only one place to go.
        await swarm.DonateAsync(First, "100MB");
        await friends.WaitUntilHeldAsync(First);
        await WaitForAuditByOwnerAsync(friends);

        await swarm.DonateAsync(Second, "100MB");
        await friends[First].KillAsync();
        await friends.WaitUntilHeldAsync(Second);
        await swarm.WaitForCopiesAsync(friends[Owner], Model, 2);

        await friends[Server].KillAsync();
        await friends[Server].RestartAsync();
        await swarm.WaitForPeersAsync(friends[Server], 3);

        await swarm.DonateAsync(Third, "100MB");
        await friends[Second].AskAsync("drain");
        await friends.WaitUntilHeldAsync(Third);
        await swarm.UntilAsync(
            async () => await Swarm.CountSlicesAsync(friends[Second]) == 0, "the drain to release its copy", Model);

        await friends[Second].KillAsync();
        await friends[Owner].AskAsync("unshare", Model);
        await friends.RestoreAsync(Owner);
        Assert.Equal(0, await Swarm.CountSlicesAsync(friends[Server]));
    }

    /// <summary>
    /// Auditors are drawn at random, and one pass is enough for a period, so the owner may not have a turn for minutes.
    /// While the other nodes share the holder's operator, every turn is the owner's.
    /// </summary>
    private static async Task WaitForAuditByOwnerAsync(FriendsNetwork friends)
    {
        int[] others = [Server, First, Second, Third];
        foreach (var site in others) await friends[site].AskAsync("labels", "set", "--operator", "shared");
        await friends.Swarm.UntilAsync(
            async () => (await friends[Owner].AskAsync("status")).GetProperty("audits").GetProperty("copies_passed")
                .GetInt32() > 0,
            "the owner to audit the copy", Model);
        foreach (var site in others) await friends[site].AskAsync("labels", "set", "--operator", "");
    }
}
