using Grpc.Core;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

public sealed class AddConfirmationTests
{
    private readonly CliRun _terminal = new() { IsTerminal = true, Answers = "n\n", Width = 200 };

    [Fact]
    public async Task LongList_HasOneRowPerModel_ItsWarningsAndATotal()
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.Control.OnPreview = request =>
        {
            var note = request.Path == "org/m7" ? "warning: a secret" : $"missing: '{request.Path}.bin'";
            var model = new PreviewInfo { Name = request.Path, Bytes = 1_000_000, Notes = { note } };
            return new PreviewReply { Models = { model }, FreeBytes = 5_000_000, ProposalsLeft = 3 };
        };
        var result = await daemon.RunAsync(_terminal, ["add", .. Enumerable.Range(0, 30).Select(n => $"org/m{n}")]);

        Assert.InRange(result.Error.Split('\n').Length, 30, 42);
        string[] texts = ["30 models, 30 MB", "Warning:     org/m7: a secret", "only 5 MB", "only 3 more"];
        foreach (var expected in texts) Assert.Contains(expected, result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("This will only be a proposal", "member/a")]
    [InlineData("These will only be proposals", "member/a", "member/b")]
    [InlineData("1 of these will only be a proposal", "member/a", "curated/b")]
    public async Task Proposal_IsAnnouncedBeforeTheQuestion(string notice, params string[] models)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.Control.OnPreview = request => new PreviewReply
        {
            Models = { new PreviewInfo { Name = request.Path, Proposal = request.Path != "curated/b" } },
        };
        var result = await daemon.RunAsync(_terminal, ["add", .. models]);

        Assert.Matches($@"(?s)\n{notice}: .*\[y/N\]", result.Error);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(0, "--dry-run")]
    public async Task ModelThatWouldBeRejected_IsReportedWithoutAQuestion(int code, params string[] options)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        var obstacle = new PreviewProblem { Code = "no-licence", Message = "give --licence", ExitCode = 2 };
        daemon.Control.OnPreview = _ => new PreviewReply { Models = { new PreviewInfo { Obstacle = obstacle } } };
        var result = await daemon.RunAsync(_terminal, ["add", "/model", "--name", "me/mine", .. options]);

        Assert.Equal(code, result.Code);
        Assert.Contains(obstacle.Message, result.Out + result.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("[y/N]", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(StatusCode.NotFound, 3, 2)]
    [InlineData(StatusCode.Internal, 1, 2)]
    [InlineData(StatusCode.NotFound, 3, 2, "--yes", "--with-needed")]
    [InlineData(StatusCode.NotFound, 3, 0, "--dry-run")]
    public async Task VanishedModel_IsNamed_AndDoesNotStopTheOthers(
        StatusCode status, int code, int added, params string[] options)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.Control.OnPreview = request => request.Path == "org/gone"
            ? throw new RpcException(new Status(status, "no such model"))
            : new PreviewReply { Models = { new PreviewInfo { Name = request.Path } } };
        daemon.ReplyWith(new AddEvent { Result = new AddResult { Model = Samples.Model() } });
        var list = Path.Combine(daemon.StateFolder, "list");
        await File.WriteAllLinesAsync(list, ["org/first", "org/gone", "org/last"]);

        var result = await daemon.RunAsync(
            new CliRun { IsTerminal = true, Answers = "y\n", Width = 200 }, ["add", "--from", list, .. options]);

        Assert.Equal(code, result.Code);
        Assert.Contains("org/gone: no such model", result.Out + result.Error, StringComparison.Ordinal);
        Assert.Contains(added == 0 ? "org/last" : "Added", result.Out, StringComparison.Ordinal);
        // Each of the three models is previewed, and those that exist are then added.
        Assert.Equal(3 + added, daemon.Control.Requests.OfType<AddRequest>().Count());
    }
}
