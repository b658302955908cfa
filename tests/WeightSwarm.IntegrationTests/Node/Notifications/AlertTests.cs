using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Torrent;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Notifications;

/// <summary>Checks the shipped Prometheus alert rules with promtool and against a real daemon.</summary>
public sealed class AlertTests
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(90);
    private static readonly string _rules =
        Path.GetFullPath(Path.Combine(GetSourceFolder(), "../../../../deploy/alerts.yml"));

    [Fact]
    public async Task Rules_PassPromtool()
    {
        (await RunResult.RunAsync("promtool", ["check", "rules", _rules])).Succeeded();
        (await RunResult.RunAsync("promtool", ["test", "rules", Path.Combine(GetSourceFolder(), "alerts-test.yml")]))
            .Succeeded();
    }

    [Fact]
    public async Task Daemon_WithProblemsThenKilled_FiresAlerts()
    {
        // The second node's donation is too small. Without one, the first copy would be only a next step.
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        await swarm.DonateAsync(1, "100KB");
        await swarm.AddAsync(
            0, ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, ModelFolder.MiB), "org/model");
        await swarm.DonateAsync(0, "50MB");
        Directory.Move(swarm.GetDonation(0), swarm.At("unplugged"));

        var port = ExternalProgram.FindFreePort();
        // Remove the hours-long waiting periods so that alerts fire immediately.
        await File.WriteAllTextAsync(
            swarm.At("alerts.yml"), Regex.Replace(await File.ReadAllTextAsync(_rules), @"for: \w+", "for: 0s"));
        await File.WriteAllTextAsync(swarm.At("prometheus.yml"), string.Create(CultureInfo.InvariantCulture, $$"""
            global: {scrape_interval: 1s, evaluation_interval: 1s}
            rule_files: [alerts.yml]
            scrape_configs:
              - job_name: weightswarm
                static_configs: [{targets: ["127.0.0.1:{{swarm[0].HttpPort}}"]}]
            """));
        using var prometheus = Process.Start(ProgramUnderTest.CreateStartInfo("prometheus",
        [
            $"--config.file={swarm.At("prometheus.yml")}", $"--storage.tsdb.path={swarm.At("data")}",
            string.Create(CultureInfo.InvariantCulture, $"--web.listen-address=127.0.0.1:{port}"),
        ]))!;
        try
        {
            // Drain the output so that Prometheus does not block on a full pipe.
            prometheus.BeginOutputReadLine();
            prometheus.BeginErrorReadLine();
            foreach (var alert in new[] { "WeightSwarmLastCopy", "WeightSwarmDanger", "WeightSwarmNeedsYou" })
                await WaitForAlertAsync(port, alert);
            await swarm[0].KillAsync();
            await WaitForAlertAsync(port, "WeightSwarmDown");
        }
        finally
        {
            prometheus.Kill();
            await prometheus.WaitForExitAsync();
        }
    }

    private static async Task WaitForAlertAsync(int port, string alert)
    {
        using var http = new HttpClient();
        var address = new Uri(string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{port}/api/v1/alerts"));
        var seen = "";
        await Eventually.True(
            async () =>
            {
                try
                {
                    seen = await http.GetStringAsync(address);
                }
                catch (HttpRequestException e)
                {
                    seen = e.Message;
                }
                return seen.Contains($"\"alertname\":\"{alert}\"", StringComparison.Ordinal);
            },
            _timeout, () => $"{alert} did not fire; last response: {seen}");
    }

    private static string GetSourceFolder([CallerFilePath] string file = "") => Path.GetDirectoryName(file)!;
}
