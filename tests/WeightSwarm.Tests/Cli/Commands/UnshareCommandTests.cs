using Google.Protobuf;
using Grpc.Core;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

public sealed class UnshareCommandTests
{
    [Fact]
    public async Task Yes_ForAModelWithOtherCopies_DoesNotCoverItsLastCopy()
    {
        await using var daemon = await FakeDaemon.StartAsync();
        // Two previews and two deletions.
        var replies = new Queue<IMessage>([Reply('a', 0), Reply('b', 1), Reply('a', 0), Reply('b', 1)]);
        daemon.Control.Replies = _ => new[] { replies.Dequeue() }.ToAsyncEnumerable();

        var result = await daemon.RunAsync("unshare", "org/a", "org/b", "--now", "--yes", "--json");

        Assert.Equal(0, result.Code);
        Assert.Equal(
            [true, false],
            daemon.Control.Requests.Cast<UnshareRequest>().Where(request => !request.Preview)
                .Select(request => request.Consent.LastCopy));
    }

    [Fact]
    public async Task Refusal_OfALaterModel_StillReportsTheEarlierDeletion()
    {
        await using var daemon = await FakeDaemon.StartAsync();
        var replies = new Queue<IMessage>([Reply('a', 1), Reply('b', 1), Reply('a', 1)]);
        daemon.Control.Replies = _ => replies.TryDequeue(out var reply) ? new[] { reply }.ToAsyncEnumerable()
            : throw new RpcException(new Status(StatusCode.FailedPrecondition, "this may be the last copy"));

        var result = await daemon.RunAsync("unshare", "org/a", "org/b", "--now", "--yes", "--json");

        Assert.NotEqual(0, result.Code);
        Assert.Contains("may be the last copy", result.Error, StringComparison.Ordinal);
        Assert.Contains("org/a", result.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("org/b", result.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Json_OnATerminal_ErasesNothingWithoutYes()
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.ReplyWith(Reply('a', 2));

        var result = await daemon.RunAsync(
            new CliRun { IsTerminal = true, Answers = "y\n" }, ["unshare", "org/a", "--now", "--json"]);

        Assert.Contains("not-confirmed", result.Error, StringComparison.Ordinal);
        Assert.All(daemon.Control.Requests.Cast<UnshareRequest>(), request => Assert.True(request.Preview));
    }

    private static UnshareReply Reply(char model, uint otherCopies) => new()
    {
        Name = $"org/{model}",
        InfoHashV2 = new string(model, 64),
        Deletes = true,
        InDonation = true,
        OtherCopies = otherCopies,
    };
}
