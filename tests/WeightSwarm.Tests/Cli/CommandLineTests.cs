using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using Grpc.Core;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Support;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli;

public class CommandLineTests
{
    private static readonly TimeSpan _deadline = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData("see 'weightswarm --help'")]
    [InlineData("unknown command or option 'bogus': see 'weightswarm --help'", "bogus")]
    [InlineData("unknown command or option '--bogus': see 'weightswarm ls --help'", "ls", "--bogus")]
    [InlineData("'five' is not a size", "donate", "five")]
    [InlineData("'-1' is not a size", "donate", "--", "-1")]
    [InlineData("'500' has no unit: write 500GB or 500MB", "donate", "500")]
    [InlineData("'999999' has no unit", "donate", "999999", "/d")]
    [InlineData("'500' has no unit", "donate", "500", "folder")]
    [InlineData("'1' has no unit", "donate", "1")]
    [InlineData("'0%' is not a size", "donate", "0%")]
    [InlineData("'101%' is not a size", "donate", "101%")]
    [InlineData("'1,000GB' is not a size", "donate", "1,000GB")]
    [InlineData("unknown command or option '/b'", "donate", "500GB", "/a", "/b")]
    [InlineData("unknown command or option '--nmae': see 'weightswarm network create --help'",
        "network", "create", "--nmae")]
    [InlineData("--copies takes a number from 1 to 64, not '0'", "network", "create", "n", "--copies", "0")]
    [InlineData("--copies takes a number from 1 to 64, not '65'", "network", "create", "n", "--copies", "65")]
    [InlineData("see 'weightswarm network create --help'", "network", "create", "n", "--pace", "slow")]
    [InlineData("see 'weightswarm network create --help'", "network", "create", "n", "--domains", "street")]
    [InlineData("see 'weightswarm add --help'", "add")]
    [InlineData("see 'weightswarm restore --help'", "restore", "org/model")]
    [InlineData("MODEL and DIR are both required", "restore")]
    [InlineData("--into requires --drill", "restore", "org/model", "/tmp/x", "--into", "/tmp/y")]
    [InlineData("--drill takes no DIR", "restore", "--drill", "org/model", "/tmp/x")]
    [InlineData("--drill always restores every file", "restore", "--drill", "--verify")]
    [InlineData("specify --up RATE, --down RATE, or both", "limits", "set", "--when", "sat")]
    [InlineData("'soon' is not a duration", "drain", "--deadline", "soon")]
    [InlineData("'7' is not a duration", "donate", "0", "--deadline", "7")]
    [InlineData("'fast' is not a rate", "limits", "set", "--up", "fast")]
    [InlineData("'0' is not a rate", "limits", "set", "--up", "0")]
    [InlineData("'65536' is not a port", "--state", "/nonexistent", "daemon", "--gossip-port", "65536")]
    [InlineData("'10.8.0.256' is not an IP address", "--state", "/nonexistent", "daemon", "--listen", "10.8.0.256")]
    public async Task InvalidArguments_ExitWithUsageError(string message, params string[] args)
    {
        var result = await CliRun.ExecuteAsync(args);
        Assert.Equal(2, result.Code);
        Assert.StartsWith("weightswarm: ", result.Error, StringComparison.Ordinal);
        Assert.Contains(message, result.Error, StringComparison.Ordinal);
        Assert.Empty(result.Out);
    }

    [Theory]
    [InlineData("help", "--help")]
    [InlineData("--help --all", "help --all")]
    [InlineData("help add", "add --help")]
    [InlineData("--state /s help network join", "network join --help")]
    [InlineData("network help", "network --help")]
    public async Task HelpWord_MeansTheHelpOption(string word, string option) =>
        Assert.Equal(await CliRun.ExecuteAsync(option.Split(' ')), await CliRun.ExecuteAsync(word.Split(' ')));

    [Theory]
    [InlineData("unreadable", "add /home/ann/nosuch --name a/b")]
    [InlineData("not-writable", "donate all /home/ann/nosuch --take-over")]
    public async Task MissingPath_IsNotBlamedOnTheSandbox(string code, string command)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.Fail(StatusCode.FailedPrecondition, "the service cannot see it", ("weightswarm-code", code));
        var result = await daemon.RunAsync(command.Split(' '));
        Assert.Equal(3, result.Code);
        Assert.Contains("does not exist", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task InvalidArguments_WithJson_PrintJsonError()
    {
        var result = await CliRun.ExecuteAsync("--json", "bogus");
        Assert.Equal(2, result.Code);
        Assert.Equal("""
            {
              "error": {
                "code": "usage",
                "message": "unknown command or option 'bogus': see 'weightswarm --help'"
              }
            }

            """, result.Error);
    }

    [Fact]
    public async Task Help_GoesToStandardOutput()
    {
        var result = await CliRun.ExecuteAsync("--help");
        Assert.Equal(0, result.Code);
        Assert.Contains("  restore ", result.Out, StringComparison.Ordinal);
        Assert.Empty(result.Error);
    }

    [Fact]
    public async Task Argument_StartingWithAt_IsNotAResponseFile()
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.ReplyWith(new WhyReply { Model = Samples.Model() });
        Assert.Equal(0, (await daemon.RunAsync("why", "@model")).Code);
        Assert.Equal("@model", Assert.IsType<WhyRequest>(Assert.Single(daemon.Control.Requests)).Model);
    }

    [Fact]
    public async Task Daemon_NotRunning_ErrorExplainsHowToStartIt()
    {
        var folder = Directory.CreateTempSubdirectory("weightswarm-cli-").FullName;
        var result = await CliRun.ExecuteAsync("--state", folder, "ls");
        Directory.Delete(folder);
        Assert.Equal(4, result.Code);
        Assert.Contains($"'{folder}/control.sock' (no such socket)", result.Error, StringComparison.Ordinal);
        Assert.Contains($"start it with 'weightswarm --state {folder} daemon'", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Daemon_ThatDied_IsUnreachable()
    {
        var folder = Directory.CreateTempSubdirectory("weightswarm-cli-").FullName;
        using (var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified))
        {
            socket.Bind(new UnixDomainSocketEndPoint(folder + "/control.sock"));
            var result = await CliRun.ExecuteAsync("--state", folder, "--json", "status");
            Assert.Equal(4, result.Code);
            Assert.Contains("\"code\": \"daemon-unreachable\"", result.Error, StringComparison.Ordinal);
            Assert.Contains("connection refused", result.Error, StringComparison.Ordinal);
        }
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task StateFolder_PathTooLong_IsUsageError()
    {
        var result = await CliRun.ExecuteAsync("--state", "/" + new string('x', 120), "ls");
        Assert.Equal(2, result.Code);
        Assert.Contains("107", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task StateFolder_FromTheEnvironment_IsUsed()
    {
        var run = new CliRun { Variables = { ["WEIGHTSWARM_STATE"] = "/nonexistent/here" } };
        var result = await run.RunAsync(["ls"]);
        Assert.Equal(4, result.Code);
        Assert.Contains("/nonexistent/here/control.sock", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(StatusCode.NotFound, 3, "not-found")]
    [InlineData(StatusCode.InvalidArgument, 2, "invalid-argument")]
    [InlineData(StatusCode.Unavailable, 4, "daemon-unreachable")]
    [InlineData(StatusCode.FailedPrecondition, 5, "refused")]
    [InlineData(StatusCode.DataLoss, 6, "verification-failed")]
    [InlineData(StatusCode.DeadlineExceeded, 7, "timed-out")]
    [InlineData(StatusCode.Internal, 1, "failure")]
    public async Task DaemonError_WithoutTrailers_IsMappedFromStatus(StatusCode status, int exit, string code)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.Fail(status, "no such thing");
        var text = await daemon.RunAsync("show", "x");
        Assert.Equal((exit, "weightswarm: no such thing\n"), (text.Code, text.Error));
        var json = await daemon.RunAsync("show", "x", "--json");
        Assert.Equal(exit, json.Code);
        Assert.Contains($"\"code\": \"{code}\"", json.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("8", 8)]
    [InlineData("10", 10)]
    [InlineData("0", 3)]
    [InlineData("99", 3)]
    [InlineData("eight", 3)]
    public async Task DaemonError_WithTrailers_IsMappedFromTrailers(string trailer, int exit)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.Fail(StatusCode.NotFound, "full", ("weightswarm-exit", trailer), ("weightswarm-code", "no-space"));
        var result = await daemon.RunAsync("--json", "restore", "x", "/tmp/y");
        Assert.Equal(exit, result.Code);
        Assert.Contains("\"code\": \"no-space\"", result.Error, StringComparison.Ordinal);
        Assert.Empty(result.Out);
    }

    [Fact]
    public async Task Stream_ThatEndsWithoutResult_IsAFailure()
    {
        var result = await FakeDaemon.Run([], "restore", "org/model", "/tmp/x");
        Assert.Equal(1, result.Code);
        Assert.Contains("without a result", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Command_Interrupted_Exits130AndCancelsTheCall()
    {
        await using var daemon = await FakeDaemon.StartAsync();
        var cancelled = new TaskCompletionSource();
        daemon.Control.Replies = token => StreamUntilCancelled(cancelled, token);
        using var interrupt = new CancellationTokenSource();
        var run = daemon.RunAsync(new CliRun(), ["restore", "org/model", "/tmp/x"], interrupt.Token);
        await Eventually.True(
            () => daemon.Control.Requests.Count == 1, _deadline, () => "the daemon received no request");
        await interrupt.CancelAsync();
        var result = await Eventually.Ends(run, _deadline, () => "the command is still running");
        Assert.Equal(
            (130, "weightswarm: interrupted: run the same command again to resume\n"),
            (result.Code, result.Error));
        await Eventually.Ends(cancelled.Task, _deadline, () => "the daemon's call was not cancelled");
    }

    [Fact]
    public async Task Daemon_Options_ReachTheHost()
    {
        DaemonOptions? seen = null;
        var run = new CliRun { Daemon = (options, _) => { seen = options; return Task.FromResult(8); } };
        var result = await run.RunAsync(
            ["daemon", "--state", "/tmp/s", "--listen", "127.0.0.1", "--gossip-port", "0", "--torrent-port", "7",
                "--http-port", "8"]);
        Assert.Equal(8, result.Code);
        Assert.Empty(seen!.DhtNodes);
        Assert.Equal(new DaemonOptions
        {
            StateFolder = "/tmp/s",
            Listen = IPAddress.Loopback,
            GossipPort = 0,
            TorrentPort = 7,
            HttpPort = 8,
        }, seen);
    }

    [Fact]
    public async Task Daemon_WithoutOptions_HasTheDocumentedPorts()
    {
        DaemonOptions? seen = null;
        var run = new CliRun { Daemon = (options, _) => { seen = options; return Task.FromResult(0); } };
        await run.RunAsync(["--state", "/tmp/s", "daemon"]);
        Assert.Equal(new DaemonOptions
        {
            StateFolder = "/tmp/s",
            Listen = IPAddress.Any,
            GossipPort = 6890,
            TorrentPort = 6891,
            HttpPort = 6892,
        }, seen);
    }

    [Fact]
    public async Task Daemon_DhtNodeOption_AcceptsOnlyValidAddresses()
    {
        DaemonOptions? seen = null;
        var run = new CliRun { Daemon = (options, _) => { seen = options; return Task.FromResult(0); } };
        await run.RunAsync(
            ["--state", "/tmp/s", "daemon", "--dht-node", "10.0.0.1:6891", "--dht-node", "[fd00::1]:1",
                "--dht-node", "dht.example.org:25401"]);
        Assert.Equal(["10.0.0.1:6891", "[fd00::1]:1", "dht.example.org:25401"], seen!.DhtNodes);
        foreach (var bad in new[] { "10.0.0.1", ":1", "host:0", "host:65536", "a,b:1", "fd00::1:1", "a b:1", "[x]:1" })
        {
            var result = await run.RunAsync(["--state", "/tmp/s", "daemon", "--dht-node", bad]);
            Assert.True(result.Code == 2, $"{bad} was accepted");
            Assert.Contains(bad, result.Error, StringComparison.Ordinal);
        }
    }

    private static async IAsyncEnumerable<IMessage> StreamUntilCancelled(
        TaskCompletionSource cancelled, [EnumeratorCancellation] CancellationToken token)
    {
        try
        {
            // Inside the try block, because the call may be cancelled while this event is still being written.
            yield return new RestoreEvent { Progress = new RestoreProgress { Phase = "locating" } };
            await new TaskCompletionSource().Task.WaitAsync(token);
        }
        finally
        {
            cancelled.SetResult();
        }
    }
}
