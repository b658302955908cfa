using System.Globalization;
using System.Net;
using System.Net.Sockets;
using WeightSwarm.Cli.Service;
using WeightSwarm.IntegrationTests.Cli.Remedies;
using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Cli;

/// <summary>Daemon startup errors and the remedies they suggest.</summary>
public sealed class DaemonStartFailureTests : IDisposable
{
    private readonly WorkFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("libweightswarm_torrent.so")]
    [InlineData("libe_sqlite3.so")]
    [Trait("takes", "short")]
    public async Task Start_WithoutALibrary_NamesIt(string library)
    {
        var built = Path.GetDirectoryName(ProgramUnderTest.Path)!;
        WorldReadableFileWriter.CopyFiles(
            ProgramFileList.Read(built).Except([library]).Select(file => Path.Combine(built, file)), _folder.At("bin"));
        // A file that is open for writing cannot be executed.
        GeneratedRepository.WaitUntilClosed(_folder.At("bin"));

        var result = await DaemonProcess.RunToEndAsync(
            _folder.At("state"), new DaemonStart { Program = _folder.At("bin", "weightswarm") });

        result.Failed(1, "setup", $"{_folder.At("bin", library)} is missing");
    }

    [Theory]
    [InlineData("gossip")]
    [InlineData("torrent")]
    public async Task Start_OnAPortInUse_NamesThePortAndTheOption(string which)
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var port = ((IPEndPoint)taken.LocalEndpoint).Port;
        var start = which == "gossip" ? new DaemonStart { GossipPort = port } : new DaemonStart { TorrentPort = port };
        var result = await DaemonProcess.RunToEndAsync(_folder.At("state"), start);
        result.Failed(1, "setup", port.ToString(CultureInfo.InvariantCulture), $"--{which}-port");
        Assert.Contains($"network.{which}-port = {port}", (await DiagnoseAsync()).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Doctor_NamesTheLatestCause_UntilAStartSucceeds()
    {
        var (state, file) = (_folder.At("state"), _folder.At("other.toml"));
        await using var daemon = await DaemonProcess.StartAsync(state);
        await daemon.KillAsync();
        await File.WriteAllTextAsync(file, "relay.rate = 'fast'\n");
        Assert.Equal(2, (await DaemonProcess.RunToEndAsync(state, new DaemonStart { Config = file })).ExitCode);
        var problem = await DiagnoseAsync();
        Assert.Contains($"{file}:1: relay.rate", problem.Text, StringComparison.Ordinal);
        Assert.EndsWith($"config check {file}", problem.Command, StringComparison.Ordinal);

        var key = _folder.At("state", "node.key");
        var pem = await File.ReadAllTextAsync(key);
        await File.WriteAllTextAsync(key, "damaged");
        (await DaemonProcess.RunToEndAsync(state)).Failed(1, "setup", key);
        Assert.Contains(key, (await DiagnoseAsync()).Text, StringComparison.Ordinal);

        await File.WriteAllTextAsync(key, pem);
        await daemon.RestartAsync();
        // A second daemon's failure is not this node's.
        (await DaemonProcess.RunToEndAsync(state)).Failed(1, "setup", "already runs");
        await daemon.KillAsync();
        Assert.StartsWith("No daemon is running", (await DiagnoseAsync()).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Start_OnAStateFolderInUse_NamesTheOtherDaemon()
    {
        await using var daemon = await DaemonProcess.StartAsync(_folder.At("state"));
        var second = await DaemonProcess.RunToEndAsync(_folder.At("state"));
        second.Failed(1, "setup", _folder.At("state"), daemon.Pid.ToString(CultureInfo.InvariantCulture));
        // The first daemon is unaffected.
        Assert.Equal(daemon.Id, (await daemon.AskAsync("status")).GetProperty("node_id").GetString());
    }

    private async Task<ReportedProblem> DiagnoseAsync()
    {
        var doctor = await CommandLineUnderTest.RunAsync(["--state", _folder.At("state"), "--json", "doctor"]);
        return Assert.Single(ReportedProblem.ReadAll(doctor.Json), problem => problem.Name == "daemon-down");
    }
}
