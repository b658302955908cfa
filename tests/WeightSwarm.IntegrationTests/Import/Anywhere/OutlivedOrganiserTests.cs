using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Torrent;
using WeightSwarm.Tests.Support;
using static WeightSwarm.IntegrationTests.Import.Anywhere.VanishedModelTests;

namespace WeightSwarm.IntegrationTests.Import.Anywhere;

/// <summary>An archive that follows the checklist in docs/public-archive.md outlives its organiser's server.</summary>
public sealed class OutlivedOrganiserTests
{
    private const int Organiser = 1, Deputy = 2, Volunteer = 3, WebHost = 4, Newcomer = 5, Stranger = 6;

    private static readonly TimeSpan _timeout = TimeSpan.FromMinutes(3);

    [NamespaceFact]
    public async Task AfterTheChecklist_ANewcomerJoins_AReleaseIsPreserved_AndAStrangerRestoresADeletedModel()
    {
        await using var nodes = new LoneNodes();
        await nodes.StartAsync();
        var (work, old) = (nodes.Work, CreateCommit(nodes.Work.At("old"), seed: 1, "lab/old"));
        nodes.Hub.Add(old);
        string[] follow = ["follow", "lab", "--hub", LoneNodes.HubUrl, "--budget", "100MB"];
        var organiser = await nodes.AddNodeAsync(Organiser, "--copies", "3", "--pace", "drill");
        await organiser.AskAsync(follow);
        var invite = await organiser.GetInviteAsync();
        var homes = await Task.WhenAll(JoinAsync(Deputy, invite), JoinAsync(Volunteer, invite));
        var (deputy, volunteer) = (homes[0], homes[1]);
        foreach (var home in homes) await WaitUntilHeldAsync(home, old.Name);
        await WaitForProblemAsync(organiser, "one-open-node", "Only this node has open ports");
        var closed = await WaitForProblemAsync(volunteer, "ports-closed", "has open ports. If it fails");
        Assert.DoesNotContain("No action", closed, StringComparison.Ordinal);

        // 1. A second curator with the same rules.
        await organiser.AskAsync("network", "curator", "add", deputy.Id);
        await deputy.WaitUntilCuratorAsync();
        await deputy.AskAsync(follow);
        // 2. A second node with open ports.
        foreach (var port in new[] { 6890, 6891 }) await nodes.Internet.ForwardAsync(Deputy, port, port);
        await deputy.StopAsync();
        await deputy.RestartAsync();
        await UntilAsync(organiser, "no note", async () => await organiser.FindProblemAsync("one-open-node") is null);
        // 3. The site on another host.
        var url = $"http://{NatInternet.GetPublicAddress(WebHost)}:8000/";
        var link = GetText(await organiser.AskAsync("publish", work.At("site"), "--url", url, "--invite"), "link");
        string[] serve =
        [
            .. (await nodes.Internet.AddServerAsync(WebHost)).Wrapper,
            "/usr/bin/python3", "-um", "http.server", "-d", work.At("site"),
        ];
        await using var web = ExternalProgram.Start(serve[0], serve[1..]);
        await web.WaitForLineAsync("Serving HTTP");
        // 4. The founder's key with someone else.
        await organiser.AskAsync("keys", "backup", work.At("founder.key"), "--founder");

        await organiser.KillAsync();
        nodes.Hub.Remove(old.Name);
        var release = CreateCommit(work.At("new"), seed: 2, "lab/new");
        nodes.Hub.Add(release);

        var newcomer = await JoinAsync(Newcomer, link);
        await WaitUntilHeldAsync(newcomer, old.Name);
        foreach (var home in new[] { newcomer, volunteer }) await WaitUntilHeldAsync(home, release.Name);
        await newcomer.AssertRestoresAsync(release.Name, release.Folder);

        await nodes.Internet.AddHomeAsync(Stranger, symmetric: true);
        await nodes.WaitForAnnounceAsync(Deputy, LoneNodes.GetKey(old.Name));
        var pinned = $"{old.Name}@{old.Commit}";
        var hash = GetText((await deputy.AskAsync("show", old.Name)).GetProperty("model"), "info_hash_v1");
        await nodes.WaitForAnnounceAsync(Deputy, hash);
        var restored = await Task.WhenAll(
            nodes.RunAsync(Stranger, "restore", pinned, work.At("by-name"), "--anywhere"),
            // Without an address in the link, only the forwarded port in the DHT leads to a copy.
            nodes.RunAsync(Stranger, "restore", $"magnet:?xt=urn:btih:{hash}", work.At("by-link")));
        AssertRestored(restored[0], old, work.At("by-name"));
        restored[1].Succeeded();
        ModelFolder.AssertSame(old.Folder, work.At("by-link"));

        var imported = await deputy.AskAsync("keys", "restore", work.At("founder.key"));
        Assert.Contains("does not carry follow rules", $"{imported.GetProperty("warnings")}", StringComparison.Ordinal);
        await deputy.WaitForLogAsync("uses the imported founder's key");
        var republished = await deputy.AskAsync("publish", work.At("continued"), "--url", url, "--invite");
        Assert.Equal(link, GetText(republished, "link"));

        // Every router randomises source ports, so no home can be reached by hole punching.
        async Task<DaemonProcess> JoinAsync(int site, string inviteOrLink)
        {
            var node = await nodes.StartNodeAsync(site, await nodes.Internet.AddHomeAsync(site, symmetric: true));
            await node.AskAsync("network", "join", inviteOrLink);
            await node.AskAsync("donate", "1GB");
            return node;
        }
    }

    private static Task WaitUntilHeldAsync(DaemonProcess node, string name) => UntilAsync(
        node, $"a copy of {name}",
        async () => (await node.AskAsync("ls")).GetProperty("models").EnumerateArray()
            .Any(model => GetText(model, "name") == name && NodeActions.IsComplete(model)));

    private static async Task<string> WaitForProblemAsync(DaemonProcess node, string name, string text)
    {
        var problem = "";
        await UntilAsync(node, $"{name}: {text}", async () =>
            (problem = $"{await node.FindProblemAsync(name)}").Contains(text, StringComparison.Ordinal));
        return problem;
    }

    private static Task UntilAsync(DaemonProcess node, string expected, Func<Task<bool>> condition) =>
        Eventually.True(condition, _timeout, () => $"expected {expected}\n{node.LogTail}");
}
