using Google.Protobuf;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

public sealed class UnshareCommandTests
{
    [Fact]
    public async Task Model_WhoseOtherCopyGoesDuringAnEarlierDeletion_IsKept()
    {
        await using var daemon = await FakeDaemon.StartAsync();
        // Two previews, the first deletion, and the second model's new preview.
        var replies = new Queue<IMessage>([Reply('a', 1), Reply('b', 1), Reply('a', 1), Reply('b', 0)]);
        daemon.Control.Replies = _ => new[] { replies.Dequeue() }.ToAsyncEnumerable();

        var result = await daemon.RunAsync("unshare", "org/a", "org/b", "--now", "--json");

        Assert.Equal(1, result.Code);
        Assert.Contains("org/b may now be the last copy", result.Error, StringComparison.Ordinal);
        Assert.Contains("org/a", result.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("org/b", result.Out, StringComparison.Ordinal);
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
