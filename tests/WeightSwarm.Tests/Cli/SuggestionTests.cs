using Grpc.Core;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli;

/// <summary>Suggestions for mistyped commands and options, and command aliases.</summary>
public sealed class SuggestionTests
{
    [Theory]
    [InlineData("did you mean status? see 'weightswarm --help'", "statsu")]
    [InlineData("did you mean status? see", "STATUS")]
    [InlineData("did you mean ls? see", "lst")]
    [InlineData("did you mean unshare? see 'weightswarm --help'", "remove", "org/model")]
    [InlineData("did you mean network join? see 'weightswarm --help'", "join", "wsw1abc")]
    [InlineData("did you mean network create? see 'weightswarm network --help'", "network", "craete", "home")]
    [InlineData("did you mean status, service status? see 'weightswarm network --help'", "network", "status")]
    [InlineData("did you mean --magnet? see 'weightswarm show --help'", "show", "org/model", "--magent")]
    [InlineData("did you mean --json? see 'weightswarm ls --help'", "ls", "--jsno")]
    [InlineData("did you mean --copies? see", "network", "create", "--copeis=3")]
    [InlineData("'--bogus': see 'weightswarm ls --help'", "ls", "--bogus")]
    public async Task Typo_GetsASuggestion(string message, params string[] args)
    {
        var result = await CliRun.ExecuteAsync(args);
        Assert.Equal(2, result.Code);
        Assert.Contains(message, result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("list", "ls")]
    [InlineData("info", "show", "org/model")]
    [InlineData("get", "restore", "--drill")]
    [InlineData("rm", "unshare", "org/model")]
    public async Task Alias_SendsTheSameRequestAsItsCommand(string alias, string command, params string[] rest)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.Fail(StatusCode.NotFound, "none");
        await daemon.RunAsync([alias, .. rest]);
        await daemon.RunAsync([command, .. rest]);
        Assert.Equal(2, daemon.Control.Requests.Count);
        Assert.Equal(daemon.Control.Requests[1], daemon.Control.Requests[0]);
    }

    [Fact]
    public async Task Help_ListsEachAliasOnceWithItsCommand()
    {
        var help = (await CliRun.ExecuteAsync("help", "--all")).Out;
        foreach (var line in new[] { "ls, list ", "show, info ", "restore, get ", "unshare, rm " })
            Assert.Single(help.Split('\n'), at => at.Contains(line, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Rm_IsAnAliasForUnshare() =>
        Assert.IsType<UnshareRequest>(await CaptureRequestAsync("rm", "org/model"));

    private static async Task<Google.Protobuf.IMessage> CaptureRequestAsync(params string[] args)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.Fail(StatusCode.NotFound, "none");
        await daemon.RunAsync(args);
        return Assert.Single(daemon.Control.Requests);
    }
}
