using System.Runtime.CompilerServices;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using WeightSwarm.Tests.Support;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary>Ctrl-C after the daemon has received a request, but before the command has received any reply.</summary>
public class InterruptTests
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Add_ReportsTheDownload_ThatTheDaemonHasStarted()
    {
        var jobs = new JobsReply
        {
            Jobs =
            {
                new JobInfo { Number = 6, Model = "org/earlier", State = "done", EndedMs = 1 },
                new JobInfo { Number = 7, Model = "org/model", State = "running" },
            },
        };

        var (message, details) = await InterruptAsync(["add", "org/model"], calls: 1, () => jobs);

        Assert.Contains("org/model", message, StringComparison.Ordinal);
        Assert.Contains("'weightswarm jobs cancel 7'", message, StringComparison.Ordinal);
        Assert.DoesNotContain("org/earlier", message, StringComparison.Ordinal);
        Assert.Empty(details);
    }

    [Fact]
    public async Task Add_SeveralModels_GivesCancelCommandForEach()
    {
        var jobs = new JobsReply
        {
            Jobs =
            {
                new JobInfo { Number = 1, Model = "org/one", State = "running" },
                new JobInfo { Number = 2, Model = "org/two", State = "waiting" },
            },
        };

        var (_, details) = await InterruptAsync(["add", "org/one", "org/two"], calls: 2, () => jobs);

        Assert.Equal(["org/one: weightswarm jobs cancel 1", "org/two: weightswarm jobs cancel 2"], details);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Add_PointsToTheJobList_WhenNoDownloadIsKnown(bool daemonReplies)
    {
        var (message, _) = await InterruptAsync(
            ["add", "org/model"], calls: 1,
            () => daemonReplies ? new JobsReply() : throw new RpcException(new Status(StatusCode.Unavailable, "")));

        Assert.Contains("'weightswarm jobs'", message, StringComparison.Ordinal);
        Assert.DoesNotContain("jobs cancel", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("donate 500GB /mnt/disk", "donate")]
    [InlineData("network create friends", "network")]
    [InlineData("network join INVITE", "network")]
    [InlineData("network offer --all", "network offer")]
    public async Task InterruptedChange_PrintsTheCommandToCheckItsOutcome(string command, string check)
    {
        var (message, _) = await InterruptAsync(
            command.Split(' '), calls: 1, () => throw new InvalidOperationException("no second call is expected"));

        Assert.Contains($"'weightswarm {check}'", message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task InterruptedUnshare_AfterItsPreview_PrintsTheCommandToCheckItsOutcome()
    {
        var (message, _) = await InterruptAsync(["unshare", "org/model"], calls: 2, () => new UnshareReply(), first: 2);

        Assert.Contains("'weightswarm ls'", message, StringComparison.Ordinal);
    }

    /// <summary>
    /// Leaves the calls from <paramref name="first"/> to <paramref name="calls"/> unanswered, then interrupts.
    /// </summary>
    private static async Task<(string Message, string[] Details)> InterruptAsync(
        string[] arguments, int calls, Func<IMessage> otherReply, int first = 1)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        var received = 0;
        daemon.Control.Replies = token =>
        {
            var call = Interlocked.Increment(ref received);
            return call >= first && call <= calls ? WaitForCancellation(token)
                : new[] { otherReply() }.ToAsyncEnumerable();
        };
        using var interrupt = new CancellationTokenSource();
        var run = daemon.RunAsync(new CliRun(), ["--json", .. arguments], interrupt.Token);
        await Eventually.True(
            () => Volatile.Read(ref received) == calls, _timeout, () => $"{received} of {calls} calls arrived");

        await interrupt.CancelAsync();

        var result = await Eventually.Ends(run, _timeout, () => "the command is still running");
        var error = JsonElement.Parse(result.Error).GetProperty("error");
        Assert.Equal((130, "interrupted"), (result.Code, error.GetProperty("code").GetString()));
        return (
            error.GetProperty("message").GetString()!,
            error.TryGetProperty("details", out var details)
                ? [.. details.EnumerateArray().Select(detail => detail.GetString()!)]
                : []);
    }

    private static async IAsyncEnumerable<IMessage> WaitForCancellation(
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        await new TaskCompletionSource().Task.WaitAsync(cancellation);
        yield break;
    }
}
