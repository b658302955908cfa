using System.Text.Json;
using Grpc.Core;
using WeightSwarm.Cli.Service;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary>Text and JSON output of <c>doctor</c>, with and without a daemon.</summary>
public sealed class DoctorTests
{
    private static readonly TroubleInfo _unavailable = new()
    {
        Name = "donation-away",
        Gravity = "attention",
        About = "/mnt/disk2",
        Text = "The donation /mnt/disk2 is away: the folder /mnt/disk2 is not there",
        Remedy = "Mount its volume, or take it back with `weightswarm donate 0 /mnt/disk2`",
        Command = "weightswarm donate 0 /mnt/disk2",
        SinceMs = Samples.SomeTimeMs,
    };

    private static readonly TroubleInfo _note = new()
    {
        Name = "ports-closed",
        Gravity = "note",
        Text = "No other node gets in",
        SinceMs = Samples.SomeTimeMs,
    };

    [Fact]
    public async Task NoProblems_IsReportedFirst_AndSucceeds()
    {
        var result = await FakeDaemon.Run(new StatusReply { Troubles = { _note } }, "doctor");
        Assert.Equal((0, ""), (result.Code, result.Error));
        Assert.StartsWith("No problems.\n\nNotes:\n\n-  No other node gets in.\n", result.Out);
    }

    [Fact]
    public async Task Remedy_IncludesTheSelectedStateFolder()
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.ReplyWith(new StatusReply { Troubles = { _unavailable, _unavailable } });
        var result = await CliRun.ExecuteAsync("--state", daemon.StateFolder, "doctor");
        Assert.Equal(11, result.Code);
        Assert.StartsWith("2 problems need attention.\n\n1. The donation /mnt/disk2 is away", result.Out);
        Assert.Contains($"weightswarm --state {daemon.StateFolder} donate 0", result.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Daemon_OlderThanTheCli_NeedsRestart()
    {
        var result = await FakeDaemon.Run(new StatusReply { Version = "0.0.1" }, "doctor");
        Assert.Equal(11, result.Code);
        Assert.Contains("(old-daemon)", result.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Json_HasEveryField()
    {
        var result = await FakeDaemon.Run(new StatusReply { Troubles = { _unavailable } }, "doctor", "--json");
        var json = JsonElement.Parse(result.Out);
        Assert.Equal("weightswarm.doctor/1", json.GetProperty("schema").GetString());
        Assert.False(json.GetProperty("all_well").GetBoolean());
        Assert.Equal(1, json.GetProperty("need_you").GetInt32());
        Assert.Empty(json.GetProperty("not_looked_at").EnumerateArray());
        var diagnostic = json.GetProperty("troubles")[0];
        Assert.Equal(
            ["name", "gravity", "about", "text", "remedy", "command", "since", "brief"],
            diagnostic.EnumerateObject().Select(field => field.Name));
        Assert.Equal("2024-05-06T07:08:09.010Z", diagnostic.GetProperty("since").GetString());
    }

    [Fact]
    public async Task WithoutDaemon_RunsLocalChecks_AndListsSkippedOnes()
    {
        using var state = new TempState();
        var result = await CliRun.ExecuteAsync("--state", state.Path, "doctor");
        Assert.Equal((11, ""), (result.Code, result.Error));
        Assert.StartsWith("1 problem needs attention: the daemon is not running. Next:", result.Out);
        Assert.Contains("\n\nNo daemon is running for", result.Out, StringComparison.Ordinal);
        Assert.Contains($"weightswarm --state {state.Path} daemon`", result.Out, StringComparison.Ordinal);
        Assert.Contains("\nNot checked: the network", result.Out, StringComparison.Ordinal);

        File.WriteAllText(state.Path + "/node.key", "secret");
        File.SetUnixFileMode(state.Path + "/node.key", UnixFileMode.UserRead | UnixFileMode.OtherRead);
        Assert.Contains("(key-readable)", (await CliRun.ExecuteAsync("--state", state.Path, "doctor")).Out);
    }

    [Fact]
    public async Task UnresponsiveDaemon_IsReported()
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.Fail(StatusCode.DeadlineExceeded, "too late");
        var result = await daemon.RunAsync("doctor");
        Assert.Equal(11, result.Code);
        Assert.Contains("(daemon-silent)", result.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("failed", "The service has failed; last log line: weightswarm: port 6890 is taken")]
    [InlineData("inactive", "The service is stopped")]
    [InlineData("active", "The service is active but is not responding")]
    public async Task ServiceDown_IsReportedWithLastLogLine(string active, string text)
    {
        using var machine = new FakeMachine();
        Directory.CreateDirectory(machine.Root + "/etc/systemd/system");
        File.WriteAllText(machine.Root + SystemdServiceUnit.Path, "");
        machine.Results["systemctl is-active"] = new ExternalProgramResult(3, active);
        machine.Results["systemctl is-enabled"] = new ExternalProgramResult(1, "disabled");
        machine.Results["journalctl"] = new ExternalProgramResult(0, "weightswarm: port 6890 is taken");
        var check = new SystemdServiceCheck(machine.Machine, StateFolder.SystemPath, CancellationToken.None);
        var diagnostic =
            await check.DiagnoseUnreachableAsync(new(ErrorCode.DaemonUnreachable, ""));
        Assert.StartsWith(text, diagnostic.Text);
        Assert.StartsWith("sudo systemctl restart", diagnostic.Command);
        Assert.Equal("not-enabled", Assert.Single(await check.CheckEnabledAsync()).Kind.Name);
    }

    [Theory]
    [InlineData("auto-restart", "The service has failed; last log line: weightswarm: the disk is full")]
    [InlineData("start", "The service is activating but is not responding")]
    public async Task ServiceThatWaitsToRetry_IsReportedAsFailed(string subState, string text)
    {
        using var machine = new FakeMachine();
        Directory.CreateDirectory(machine.Root + "/etc/systemd/system");
        File.WriteAllText(machine.Root + SystemdServiceUnit.Path, "");
        machine.Results["systemctl is-active"] = new ExternalProgramResult(3, "activating");
        machine.Results["systemctl show"] = new ExternalProgramResult(0, subState);
        machine.Results["journalctl _SYSTEMD_UNIT="] = new ExternalProgramResult(0, "weightswarm: the disk is full");
        var check = new SystemdServiceCheck(machine.Machine, StateFolder.SystemPath, CancellationToken.None);
        var diagnostic =
            await check.DiagnoseUnreachableAsync(new(ErrorCode.DaemonUnreachable, ""));
        Assert.StartsWith(text, diagnostic.Text);
    }

    private sealed class TempState : IDisposable
    {
        public string Path { get; } = Directory.CreateTempSubdirectory("weightswarm-doctor-").FullName;

        public void Dispose() => Directory.Delete(Path, recursive: true);
    }
}
