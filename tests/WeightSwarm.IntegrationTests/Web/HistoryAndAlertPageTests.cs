using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using Microsoft.Playwright;
using WeightSwarm.IntegrationTests.Node.Notifications;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>The dashboard's account of what has happened, in a real browser.</summary>
public sealed class HistoryAndAlertPageTests(BrowserFixture fixture) : IClassFixture<BrowserFixture>
{
    private const string Model = "org/model", Markup = "<b>too large</b>";

    [Fact]
    public async Task Founder_SeesWhatPeopleDid_TheLossOfACopy_AndAFailedTest()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1);
        await swarm[1].AskAsync("labels", "set", "--name", "attic");
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, 1_000), Model);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 1);
        await using var tab = await fixture.Browser.SignInAsync(
            await swarm[0].AskAsync("open"), DisplayProfile.Desktop);

        await CheckFailedTestAsync(swarm[0], tab);
        await CheckDecisionsAsync(swarm);
        await CheckLossAsync(swarm, tab);
        await CheckFilterAsync(tab);
    }

    private static async Task CheckDecisionsAsync(Swarm swarm)
    {
        var (founder, friend) = (swarm[0], swarm[1]);
        await swarm.AddAsync(1, ModelFolder.Create(swarm.At("other"), seed: 2, shards: 1, 1_000), "org/other");
        await swarm.UntilAsync(
            async () => (await founder.RunAsync("proposals", "refuse", "org/other", "--reason", Markup)).ExitCode == 0,
            "the proposal");
        await WaitForEventAsync(swarm, friend, "refusal", $"proposed by this node, and refused: {Markup}");
        foreach (var (command, kind, text) in new[]
        {
            ($"pin {Model}", "pin", "pinned on this node"),
            ($"unpin {Model}", "pin", "unpinned on this node"),
            ($"network approve {friend.Id}", "approval", "approved"),
            ($"network block {friend.Id}", "block", "blocked by the founder"),
            ($"network unblock {friend.Id}", "block", "unblocked by the founder"),
            ($"peers block {friend.Id}", "block", "blocked on this node"),
            ($"peers unblock {friend.Id}", "block", "unblocked on this node"),
            ($"network curator add {friend.Id}", "curator", "appointed as a curator"),
            ("network set --copies 2", "target", "target changed to 2 copies"),
            ($"network set --model {Model} --copies 3", "target", "target changed to 3 copies"),
        })
        {
            await founder.AskAsync(command.Split(' '));
            await WaitForEventAsync(swarm, founder, kind, text);
        }

        await WaitForEventAsync(swarm, friend, "target", "target changed to 2 copies");
    }

    private static async Task CheckLossAsync(Swarm swarm, Tab tab)
    {
        const string Donated = "org/donated";
        await swarm.DonateAsync(0, "100MB");
        var folder = ModelFolder.Create(swarm.At("hub"), seed: 3, shards: 1, 100_000);
        await using (var hub = await HubUnderTest.StartAsync(new HubRepository(Donated, folder)))
            await swarm[0].AskAsync("add", Donated, "--hub", hub.Url);
        await swarm.WaitForCopiesAsync(swarm[0], Donated, 1);
        await swarm[0].AskAsync("unshare", Donated);
        await WaitForEventAsync(
            swarm, swarm[0], "removal", "waits for other nodes to take it over before it is removed from this node");

        await swarm[0].AskAsync("unshare", Model, "--now", "--yes");
        await WaitForEventAsync(swarm, swarm[0], "lost", "has 0 of 3 copies in the network");
        await swarm[1].AskAsync("network", "leave", "--yes");
        await WaitForEventAsync(swarm, swarm[0], "left", "left the network");
        await tab.PressAsync("Catalogue");
        await tab.PressAsync(Model);
        await tab.ExpectAsync("0 copies now, down from 1.");
        await tab.CheckLayoutAsync("copies-drop");
        await tab.PressAsync("History");
        // The sum was 0 only if the node recorded it before the first model was added.
        await Assertions.Expect(tab.Page.Locator("main"))
            .ToContainTextAsync(new Regex("the sum is 1 now, and has ranged from [01] to 2"));
        await tab.ExpectAsync($"org/other proposed by attic ({swarm[1].Id[..8]}");
        await tab.ExpectAsync($"refused: {Markup}");
        await tab.ExpectAsync("network target changed to 2 copies");
        await Assertions.Expect(tab.Page.Locator(".events tr", new() { HasText = "left the network" }))
            .ToContainTextAsync("attic");
        await tab.CheckLayoutAsync("history-decisions");
    }

    private static async Task CheckFilterAsync(Tab tab)
    {
        var filter = tab.Page.GetByRole(AriaRole.Searchbox, new() { Name = "Model", Exact = true });
        await filter.FillAsync("org/mistyped");
        await tab.PressAsync("Filter");
        await tab.ExpectAsync("No events match this filter.");
        await Assertions.Expect(filter).ToHaveValueAsync("org/mistyped");
        await tab.CheckLayoutAsync("history-no-match");
        await tab.NavigateAsync("/history?kind=mistyped");
        await tab.ExpectAsync("No events match this filter.");
    }

    private static async Task CheckFailedTestAsync(DaemonProcess node, Tab tab)
    {
        await using var chat = await WebhookSink.StartAsync();
        chat.Status = StatusCodes.Status404NotFound;
        await node.AskAsync("notify", "add", chat.Address);
        Assert.Equal(1, (await node.RunAsync("notify", "test")).ExitCode);
        await tab.PressAsync("Settings");
        await tab.ExpectAsync("the test message was not delivered (returned 404");
        await tab.CheckLayoutAsync("settings-failed-test");

        // Otherwise the problems that follow would be sent to it.
        await node.AskAsync("notify", "remove", chat.Address);
    }

    private static Task WaitForEventAsync(Swarm swarm, DaemonProcess node, string kind, string text) =>
        swarm.UntilAsync(
            async () => (await node.AskAsync("history", "--kind", kind)).GetProperty("events").EnumerateArray()
                .Any(item => item.GetProperty("text").GetString() == text),
            $"the event '{text}'");
}
