using System.Net;
using System.Text.RegularExpressions;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Cli;

/// <summary>Follows the getting-started page with default timers, on a terminal and in the dashboard.</summary>
public sealed class FirstHourTests
{
    // Commands in backticks, and problem names such as no-spare-node, are released identifiers.
    private static readonly Regex _advancedTerm = new(
        @"(?<![\w-])(member|peer|holder|neighbour|curator|part|slice|shard|replica|revision|whole|(un)?audited|"
        + @"standing|subnet|operator|spare|relay|origin|reserve|trash|wanted)s?(?![\w-])", RegexOptions.IgnoreCase);

    [Fact]
    public async Task InstallingDonatingAddingAndChecking_NeedOnlyTheEverydayTerms_AndDashboardLinksResolve()
    {
        await using var swarm = new Swarm();
        await swarm.AddNodesAsync(2);
        var folder = ModelFolder.Create(swarm.At("model"), seed: 1, shards: 2, shardBytes: ModelFolder.MiB);

        await CheckAsync(swarm[0], "setup", "--create", "home", "--donate", "1GB", "--yes");
        await CheckAsync(swarm[0], "add", folder, "--name", "org/model", "--licence", "MIT", "--yes");
        await CheckNodeAsync(swarm[0]);
        await CheckAsync(swarm[0], "network", "set", "--copies", "2", "--domains", "node");
        await CheckAsync(swarm[1], "setup", "--invite", await swarm.InviteAsync(), "--donate", "1GB", "--yes");
        await swarm.UntilAsync(async () => (await swarm[1].RunAsync("show", "org/model")).ExitCode == 0, "the entry");
        await CheckAsync(swarm[1], "pin", "org/model");
        await swarm.WaitForCopiesAsync(swarm[1], "org/model", 2);
        await CheckNodeAsync(swarm[1]);

        Assert.Matches("WHOLE.*REVISION", await RunAsync(swarm[1], "health", "--wide"));
        Assert.Matches("PARTS +TRASH", await RunAsync(swarm[1], "donate", "--wide"));
        Assert.Matches(@"SEEN\n(.*\n)?.* online\n", await RunAsync(swarm[1], "network", "members"));
        await AssertLinksResolveAsync(swarm[1]);
    }

    private static async Task CheckNodeAsync(DaemonProcess node)
    {
        foreach (var command in new[] { "--help", "status", "health", "donate", "ls", "pin" })
            await CheckAsync(node, command);
        using var browser = CreateBrowser(node);
        foreach (var path in new[] { "/", "/models", "/members" })
        {
            var html = await browser.GetStringAsync(new Uri(path, UriKind.Relative));
            AssertEverydayTerms(Regex.Replace(html, "<code.*?</code>|<[^>]*>", " ", RegexOptions.Singleline));
        }
    }

    private static async Task CheckAsync(DaemonProcess node, params string[] command) =>
        AssertEverydayTerms(Regex.Replace(await RunAsync(node, command), "`[^`]*`", ""));

    private static void AssertEverydayTerms(string text) =>
        Assert.False(_advancedTerm.IsMatch(text), $"'{_advancedTerm.Match(text)}' belongs in --wide or why:\n{text}");

    private static async Task<string> RunAsync(DaemonProcess node, params string[] command)
    {
        var variables = new Dictionary<string, string> { ["WEIGHTSWARM_STATE"] = node.State, ["NO_COLOR"] = "1" };
        var result = await CommandLineUnderTest.RunAsync(command, variables.GetValueOrDefault, isTerminal: true);
        Assert.True(result.ExitCode is 0 or 10, result.ToString());
        return result.Output + result.Error;
    }

    private static async Task AssertLinksResolveAsync(DaemonProcess node)
    {
        using var browser = CreateBrowser(node);
        var open = new Queue<string>(["/"]);
        HashSet<string> seen = ["/"];
        while (open.TryDequeue(out var path))
        {
            using var response = await browser.GetAsync(new Uri(path, UriKind.Relative));
            Assert.True(response.IsSuccessStatusCode, $"{path} returned {response.StatusCode}");
            if (response.Content.Headers.ContentType?.MediaType != "text/html") continue;
            var html = await response.Content.ReadAsStringAsync();
            foreach (Match link in Regex.Matches(html, "(?:href|src)=\"(/[^\"#]*)"))
            {
                var target = WebUtility.HtmlDecode(link.Groups[1].Value);
                if (seen.Add(target)) open.Enqueue(target);
            }
        }
        Assert.Contains(seen, path => path.StartsWith("/models/", StringComparison.Ordinal));
    }

    private static HttpClient CreateBrowser(DaemonProcess node) =>
        new() { BaseAddress = new Uri($"http://127.0.0.1:{node.HttpPort}") };
}
