using System.Text.Json;
using WeightSwarm.IntegrationTests.Cli.Remedies;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Torrent;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Cli;

/// <summary>A daemon in a container, set up by environment variables alone.</summary>
public sealed class ContainerEnvironmentTests
{
    private const string Model = "org/model";

    [NamespaceFact]
    [Trait("takes", "long")]
    public async Task InviteAndDonateVariables_SetUpTheNode_AndRecreatingItLosesNothing()
    {
        var fixedPort = new DaemonStart { GossipPort = ExternalProgram.FindFreePort() };
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 2, start: fixedPort);
        var original = ModelFolder.Create(swarm.At("model"), seed: 1, shards: 2, ModelFolder.MiB);
        await swarm.AddAsync(0, original, Model);
        var invite = await swarm.InviteAsync();
        await swarm[0].StopAsync();
        await using var container = new SimulatedContainer();
        container.Variables["WEIGHTSWARM_INVITE"] = invite;
        container.Variables["WEIGHTSWARM_DONATE"] = $"{container.Data}=50MB";

        await container.StartAsync();
        await swarm[0].RestartAsync(fixedPort);
        await swarm.WaitUntilHeldAsync(container.Node, Model);

        await swarm[0].KillAsync();
        var id = container.Node.Id;
        await container.StartAsync();
        await swarm.WaitUntilHeldAsync(container.Node, Model);
        Assert.Equal(id, container.Node.Id);
        var settings = (await container.ExecAsync("config")).Succeeded().Output;
        Assert.DoesNotContain(invite, settings + container.Node.Log, StringComparison.Ordinal);

        container.Variables.Remove("WEIGHTSWARM_INVITE");
        container.Variables.Remove("WEIGHTSWARM_DONATE");
        await container.StartAsync();
        await swarm.WaitUntilHeldAsync(container.Node, Model);
        await WaitForQuotasAsync(container, 50);
        var restored = Path.Combine(container.CreateFolder("restored"), "model");
        (await container.ExecAsync("restore", Model, restored)).Succeeded();
        ModelFolder.AssertSame(original, restored);
    }

    [NamespaceFact]
    [Trait("takes", "long")]
    public async Task DonateVariable_AppliesWhenChanged_AndOtherwiseYieldsToACommand()
    {
        await using var container = new SimulatedContainer();
        var folder = Path.Combine(container.Data, "weightswarm");
        await StartAsync($"{folder}=50MB");
        await WaitForQuotasAsync(container, 50);
        await StartAsync($"{folder}=40MB");
        await WaitForQuotasAsync(container, 40);

        await container.Node.AskAsync("donate", "60MB", folder);
        // Donations are applied in order, so the second shows that the first has been dealt with.
        await StartAsync($"{folder}=40MB,{container.Data}/second=10MB");
        await WaitForQuotasAsync(container, 60, 10);

        await StartAsync($"{folder}=70MB");
        await WaitForQuotasAsync(container, 70, 10);

        Task StartAsync(string donations)
        {
            container.Variables["WEIGHTSWARM_DONATE"] = donations;
            return container.StartAsync();
        }
    }

    [NamespaceFact]
    [Trait("takes", "long")]
    public async Task DonateVariable_ThatNeverApplied_YieldsToACommand()
    {
        await using var container = new SimulatedContainer();
        var (first, second) = (Path.Combine(container.Data, "a", "b"), Path.Combine(container.Data, "second"));
        container.Variables["WEIGHTSWARM_DONATE"] = $"{first}=50MB";
        await container.StartAsync();
        await container.Node.WaitForLogAsync("' as configured: ");

        await container.Node.AskAsync("donate", "80MB", first);

        Assert.DoesNotContain(await DiagnoseAsync(container), problem => problem.Name == "donation-not-made");
        // Donations are applied in order, so the second shows that the first has been dealt with.
        container.Variables["WEIGHTSWARM_DONATE"] += $",{second}=10MB";
        await container.StartAsync();
        await WaitForQuotasAsync(container, 80, 10);
    }

    [NamespaceFact]
    [Trait("takes", "long")]
    public async Task InviteFile_IsOptionalAfterJoining_AndIsIgnoredAfterLeaving()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1);
        await using var container = new SimulatedContainer();
        var file = container.Variables["WEIGHTSWARM_INVITE_FILE"] = container.At("invite");
        (await container.FailToStartAsync()).Failed(1, "setup", "WEIGHTSWARM_INVITE_FILE", file);
        var invite = await swarm.InviteAsync();
        await File.WriteAllTextAsync(file, invite[..^3]);
        var mistyped = (await container.FailToStartAsync()).Failed(1, "setup", "incomplete or mistyped");
        Assert.DoesNotContain(invite[4..20], mistyped.Error, StringComparison.Ordinal);

        await File.WriteAllTextAsync(file, invite + "\n");
        await container.StartAsync();
        await swarm.WaitForPeersAsync(container.Node, 1);
        File.Delete(file);
        await container.StartAsync();
        await swarm.WaitForPeersAsync(container.Node, 1);
        Assert.Contains(await DiagnoseAsync(container), problem => problem.Name == "invite-not-used");

        await container.Node.AskAsync("network", "leave", "--yes");
        await File.WriteAllTextAsync(file, invite);
        await container.StartAsync();
        Assert.Equal(["no-network"], (await DiagnoseAsync(container)).Select(problem => problem.Name));
    }

    [NamespaceFact]
    public async Task FreshContainer_ReadsSettingsFromItsVolume_AndRefusesDonationsElsewhere()
    {
        await using var container = new SimulatedContainer();
        await File.WriteAllTextAsync(Path.Combine(container.State, "weightswarm.toml"), "[relay]\nrate = \"7 MB/s\"\n");
        container.Variables["WEIGHTSWARM_INVITE"] = "";
        await container.StartAsync();

        Assert.Equal(["no-network"], (await DiagnoseAsync(container)).Select(problem => problem.Name));
        Assert.Contains("7 MB/s", $"{await container.Node.AskAsync("config")}", StringComparison.Ordinal);
        (await container.Node.RunAsync("donate", "10MB", "/no-volume"))
            .Failed(5, "not-on-volume", "/no-volume is not on a volume", "-v /HOST/FOLDER:/no-volume");
        File.CreateSymbolicLink(Path.Combine(container.Data, "link"), "/usr");
        (await container.Node.RunAsync("donate", "10MB", Path.Combine(container.Data, "link", "new")))
            .Failed(5, "not-on-volume", "/usr/new");
        File.SetUnixFileMode(container.Data, (UnixFileMode)0b111_101_101);
        (await container.Node.RunAsync("donate", "10MB", container.Data))
            .Failed(1, "not-writable", $"`sudo chown {SimulatedContainer.User} FOLDER` on the host");
    }

    [NamespaceFact]
    [Trait("takes", "long")]
    public async Task Volume_NotMounted_IsReportedAsUnavailableUntilMountedAgain()
    {
        await using var container = new SimulatedContainer();
        container.Volumes[container.Data] = container.CreateFolder("disk");
        container.Variables["WEIGHTSWARM_DONATE"] = $"{container.Data}=50MB";
        await container.StartAsync();
        await WaitForQuotasAsync(container, 50);

        container.Volumes.Remove(container.Data);
        await container.StartAsync();
        var away = Assert.Single(await DiagnoseAsync(container), problem => problem.About == container.Data);
        Assert.Equal("donation-away", away.Name);
        Assert.DoesNotContain("mount -a", away.Remedy, StringComparison.Ordinal);
        Assert.Empty(Directory.EnumerateFileSystemEntries(container.Data));

        container.Volumes[container.Data] = container.At("disk");
        await container.StartAsync();
        Assert.DoesNotContain(await DiagnoseAsync(container), problem => problem.About == container.Data);
    }

    [NamespaceFact]
    public async Task Ping_DaemonStoppedOrUnresponsive_ExitsWith1()
    {
        await using var container = new SimulatedContainer();
        var down = (await container.ExecAsync("ping")).Failed(1, "daemon-unreachable");
        Assert.DoesNotContain("systemctl", down.Error, StringComparison.Ordinal);
        await container.StartAsync();
        var answer = (await container.ExecAsync("ping", "--timeout", "1min")).Succeeded();
        Assert.True(answer.Json.GetProperty("responding").GetBoolean());

        await container.Node.SignalAsync("STOP");

        (await container.ExecAsync("ping", "--timeout", "1s")).Failed(1, "timed-out", "within 1 s");
    }

    private static async Task<IReadOnlyList<ReportedProblem>> DiagnoseAsync(SimulatedContainer container) =>
        ReportedProblem.ReadAll(await container.Node.AskAsync("status"));

    private static Task WaitForQuotasAsync(SimulatedContainer container, params long[] megabytes) => Eventually.True(
        async () => (await container.Node.AskAsync("donations")).GetProperty("donations").EnumerateArray()
            .Select(GetMegabytes).SequenceEqual(megabytes),
        TimeSpan.FromSeconds(60), () => $"expected {string.Join(", ", megabytes)} MB\n{container.Node.LogTail}");

    private static long GetMegabytes(JsonElement donation) =>
        donation.GetProperty("quota_bytes").GetInt64() / 1_000_000;
}
