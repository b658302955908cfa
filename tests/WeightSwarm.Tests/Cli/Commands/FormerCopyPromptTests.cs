using Google.Protobuf;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary><c>donate 0</c> of a folder with 300 models of a network that the node has left.</summary>
public sealed class FormerCopyPromptTests
{
    [Theory]
    [InlineData("y\n", "", 300)]
    [InlineData("\n", "", 0)]
    [InlineData("", "", 0)]
    [InlineData(null, "", 0)]
    [InlineData(null, "--yes", 0)]
    [InlineData("y\n", "--yes", 0)]
    [InlineData("y\n", "--json", 0)]
    [InlineData("y\n", "--deadline=7d", 0)]
    public async Task OnlyAnAnswerOnATerminal_Erases(string? answers, string option, int erased)
    {
        var (result, request) = await RunAsync(answers, option);
        Assert.Equal(0, result.Code);
        Assert.Equal(erased, request.Erase.Count);
    }

    [Theory]
    [InlineData("", "org/m190@r1", "org/m200@r1")]
    [InlineData("--wide", "org/m290@r1", "org/m1@r1")]
    public async Task Question_NamesPossibleLastCopies(string option, string named, string omitted)
    {
        var (result, _) = await RunAsync("n\n", option);
        Assert.Contains("last copy of 30 models", result.Error, StringComparison.Ordinal);
        Assert.Contains(named, result.Error, StringComparison.Ordinal);
        Assert.DoesNotContain(omitted, result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task KeptCopies_TakeOneNote_ButStayInJson()
    {
        var text = (await RunAsync(null, "")).Result.Out;
        Assert.Contains("Keeping 300 models", text, StringComparison.Ordinal);
        Assert.InRange(text.Split('\n').Length, 1, 5);
        Assert.Contains("org/m299", (await RunAsync(null, "--json")).Result.Out, StringComparison.Ordinal);
    }

    private static async Task<(CliResult Result, DonateRequest Request)> RunAsync(string? answers, string option)
    {
        DonationsReply reply = new();
        foreach (var number in Enumerable.Range(0, 300))
        {
            var (name, isLast) = ($"org/m{number}", number % 10 == 0);
            reply.FormerCopies.Add(
                new FormerCopy { Model = name, Revision = "r1", InfoHashV2 = name, MayBeLast = isLast });
            reply.Releases.Add(new ReleaseInfo { Model = name, Revision = "r1" });
        }
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.Control.Replies = _ => new IMessage[] { reply }.ToAsyncEnumerable();
        var result = await daemon.RunAsync(
            new CliRun { IsTerminal = answers is not null, Answers = answers },
            $"donate 0 /mnt/disk {option}".Split(' ', StringSplitOptions.RemoveEmptyEntries));
        return (result, daemon.Control.Requests.OfType<DonateRequest>().Single());
    }
}
