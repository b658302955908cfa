using Google.Protobuf;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary>Confirmations and usage errors of the commands that change a network.</summary>
public sealed class NetworkConfirmationTests
{
    [Theory]
    [InlineData("y\n", true, "leave")]
    [InlineData("\n", false, "leave")]
    [InlineData(null, false, "leave")]
    [InlineData(null, true, "leave --yes")]
    [InlineData("n\n", false, "create next --from-current")]
    [InlineData(null, true, "create next --from-current --yes")]
    public async Task Leaving_NamesLastCopies_AndNeedsConfirmation(string? answers, bool leaves, string command)
    {
        var (result, requests) = await RunAsync(answers, command);
        Assert.Contains("org/only@1", result.Error, StringComparison.Ordinal);
        Assert.Equal(leaves ? 0 : 1, result.Code);
        Assert.Equal(leaves, requests.Any(request => request is LeaveNetworkRequest or CreateNetworkRequest));
    }

    [Theory]
    [InlineData("\n", "")]
    [InlineData("1\n", "aa")]
    [InlineData("all\n\n", "aa")]
    [InlineData("all\ny\n", "aa bb")]
    public async Task Offer_AsksSeparatelyBeforePublishingAPrivateModel(string answers, string offered)
    {
        var (result, requests) = await RunAsync(answers, "offer");
        Assert.Contains("friends is public", result.Error, StringComparison.Ordinal);
        Assert.Equal(offered, string.Join(' ', requests.OfType<OfferSelection>().SelectMany(r => r.Models)));
    }

    [Theory]
    [InlineData("set")]
    [InlineData("set --copies 0")]
    [InlineData("set --copies 65")]
    [InlineData("set --copies default")]
    [InlineData("set --domains planet")]
    [InlineData("set --model a/b")]
    [InlineData("set --model a/b --copies 2 --domains node")]
    [InlineData("offer --include-private")]
    public async Task BadOptions_NeverReachTheDaemon(string command)
    {
        var (result, requests) = await RunAsync(null, command);
        Assert.Equal(2, result.Code);
        Assert.Empty(requests);
    }

    private static async Task<(CliResult Result, List<IMessage> Requests)> RunAsync(string? answers, string command)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.Control.Replies = _ => new[] { CreateReply(daemon.Control.Requests[^1]) }.ToAsyncEnumerable();
        var run = new CliRun { IsTerminal = answers is not null, Answers = answers };
        return (await daemon.RunAsync(run, ["network", .. command.Split(' ')]), daemon.Control.Requests);
    }

    private static IMessage CreateReply(IMessage request) => request switch
    {
        PreviewLeaveRequest => new LeavePreview { Name = "old", LastCopies = { "org/only@1" } },
        OfferSelection =>
            new OffersReply { CaughtUp = true, Models = { CreateOffer("aa", ""), CreateOffer("bb", "private") } },
        _ => new NetworkReply { Network = new NetworkInfo { Name = "friends", CharterKnown = true } },
    };

    private static OfferInfo CreateOffer(string id, string restriction) =>
        new() { Name = id, InfoHashV2 = id, SlicesHeld = 1, State = "not-offered", Restriction = restriction };
}
