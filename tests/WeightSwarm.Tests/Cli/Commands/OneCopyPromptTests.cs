using Google.Protobuf;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary>A handover would leave two models with one copy each.</summary>
public sealed class OneCopyPromptTests
{
    private static readonly ScarceModel[] _scarce =
    [
        new() { Model = "org/a", Revision = "r1", InfoHashV2 = "a", Copies = 1 },
        new() { Model = "org/b", Revision = "r2", InfoHashV2 = "b", Copies = 1 },
    ];

    [Theory]
    [InlineData("donate 0 /mnt/disk")]
    [InlineData("donate 1GB /mnt/disk")]
    [InlineData("unshare org/a")]
    [InlineData("drain")]
    [InlineData("drain", true)]
    public async Task Handover_AsksOnce_AndNamesTheModels(string command, bool isRunning = false)
    {
        var (result, agreed) = await RunAsync(command, "y\n", isRunning);

        Assert.Equal(0, result.Code);
        Assert.Equal(["a", "b"], agreed);
        Assert.Equal(2, result.Error.Split("[y/N]").Length);
        Assert.Contains(
            "  org/a@r1: 1 copy would remain\n  org/b@r2: 1 copy would remain", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("donate 0 /mnt/disk", "\n")]
    [InlineData("donate 0 /mnt/disk", null)]
    [InlineData("donate 0 /mnt/disk --yes", "y\n")]
    [InlineData("unshare org/a", "n\n")]
    [InlineData("unshare org/a --yes", null)]
    [InlineData("drain", "n\n")]
    [InlineData("drain", null)]
    [InlineData("drain --yes", "y\n")]
    public async Task OnlyAnAnswerOnATerminal_IsConsent(string command, string? answers) =>
        Assert.Empty((await RunAsync(command, answers, isRunning: false)).Agreed);

    private static async Task<(CliResult Result, IEnumerable<string> Agreed)> RunAsync(
        string command, string? answers, bool isRunning)
    {
        var words = command.Split(' ');
        IMessage reply = words[0] switch
        {
            "donate" => new DonationsReply { Scarce = { _scarce } },
            "unshare" => new UnshareReply { Name = "org/a", Scarce = { _scarce } },
            _ => new DrainReply { Draining = isRunning, SlicesLeft = 2, Scarce = { _scarce } },
        };
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.ReplyWith(reply);
        var result = await daemon.RunAsync(new CliRun { IsTerminal = answers is not null, Answers = answers }, words);
        return (result, daemon.Control.Requests.OfType<LeaveOneCopyRequest>().SelectMany(request => request.Models));
    }
}
