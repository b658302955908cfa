using Google.Protobuf;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary>When <c>add</c> shows a preview and asks for confirmation.</summary>
public class AddTests
{
    private static readonly AddEvent _added = new() { Result = new AddResult { Model = Samples.Model() } };

    private static PreviewInfo Preview => new()
    {
        Path = "/m",
        Name = "org/model",
        Licence = "MIT",
        Files = 1,
        Bytes = 5,
        Lines = { new PreviewFile { Path = "w.bin", Bytes = 5 } },
        Notes = { "warning: left out, since they look like keys or access tokens: '.env'" },
    };

    [Fact]
    public async Task Add_OnTerminal_ShowsPreviewAndAsksOnce()
    {
        var (result, requests) = await RunAsync("y\n", [Preview], "add", "/m");
        Assert.Equal(0, result.Code);
        foreach (var word in new[] { "org/model", "MIT", "w.bin", "'.env'", "[y/N]" })
            Assert.Contains(word, result.Error, StringComparison.Ordinal);
        Assert.Equal(2, requests.Count);
    }

    [Theory]
    [InlineData("n\n")]
    [InlineData("\n")]
    [InlineData("")]
    public async Task Add_NotConfirmed_PublishesNothing(string answer)
    {
        var (result, requests) = await RunAsync(answer, [Preview], "add", "/m", "--name", "org/model");
        Assert.Equal(1, result.Code);
        Assert.Contains("anyone on the internet", result.Error, StringComparison.Ordinal);
        Assert.Contains("nothing was published", result.Error, StringComparison.Ordinal);
        Assert.Single(requests);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("", "--yes")]
    [InlineData("", "--json")]
    public async Task Add_InScript_DoesNotPrompt(string? answers, params string[] options)
    {
        var (result, requests) = await RunAsync(answers, [Preview], ["add", "/m", "--name", "org/model", .. options]);
        Assert.Equal(0, result.Code);
        Assert.DoesNotContain("[y/N]", result.Error, StringComparison.Ordinal);
        Assert.Single(requests);
    }

    [Theory]
    [InlineData("--from FILE", "add")]
    [InlineData("/dev/null' lists no models", "add", "--from", "/dev/null")]
    [InlineData("cannot read the list", "add", "--from", "/no/such/list")]
    public async Task Add_WithoutModels_IsUsageError(string expected, params string[] arguments)
    {
        var (result, requests) = await RunAsync(null, [Preview], arguments);
        Assert.Equal(2, result.Code);
        Assert.Contains(expected, result.Error, StringComparison.Ordinal);
        Assert.Empty(requests);
    }

    [Theory]
    [InlineData(10_001)]
    [InlineData(1_000_000)]
    public async Task Add_ListBeyondTheLimit_IsRefusedBeforeAnyRequest(int lines)
    {
        using var temp = new WeightSwarm.Tests.Import.Add.TempFolder();
        await File.WriteAllLinesAsync(temp.Path("list"), Enumerable.Range(0, lines).Select(line => $"org/m{line}"));
        var (result, requests) = await RunAsync(null, [Preview], "add", "--from", temp.Path("list"));
        Assert.Equal(2, result.Code);
        Assert.Contains("at most 10,000 models", result.Error, StringComparison.Ordinal);
        Assert.Empty(requests);
    }

    [Fact]
    public async Task Add_ModelAlreadyHeld_DoesNotPrompt()
    {
        var held = Preview;
        held.Held = true;
        Assert.Equal(0, (await RunAsync("", [held], "add", "/m")).Result.Code);
    }

    [Fact]
    public async Task Add_DryRun_OnlyShowsPreview()
    {
        var (result, requests) = await RunAsync(null, [Preview], "add", "/m", "--dry-run", "--exclude", "*.bin");
        Assert.Equal(0, result.Code);
        Assert.Contains("w.bin", result.Out, StringComparison.Ordinal);
        Assert.Equal(["*.bin"], Assert.IsType<AddRequest>(Assert.Single(requests)).Exclude);
    }

    [Fact]
    public async Task Add_EntireCache_SkipsInvalidModels()
    {
        var (good, bad) = (Preview, new PreviewInfo { Path = "/hub/models--gpt2" });
        good.Path = "/hub/models--org--model";
        bad.Problem = new PreviewProblem { Code = "no-name", Message = "it has no ORG", ExitCode = 2 };
        var (result, requests) = await RunAsync(null, [bad, good], "add", "/hub");
        Assert.Equal(2, result.Code);
        Assert.Contains("/hub/models--gpt2: it has no ORG", result.Error, StringComparison.Ordinal);
        Assert.Contains("Added org/model@r1", result.Out, StringComparison.Ordinal);
        Assert.Equal("/hub/models--org--model", Assert.IsType<AddRequest>(requests[^1]).Path);
    }

    internal static async Task<(CliResult Result, List<IMessage> Requests)> RunAsync(
        string? answers, PreviewInfo[] previews, params string[] args)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.Control.OnPreview = _ => new PreviewReply { Models = { previews } };
        daemon.ReplyWith(_added);
        var run = new CliRun { IsTerminal = answers is not null, Answers = answers };
        return (await daemon.RunAsync(run, args), daemon.Control.Requests);
    }
}
