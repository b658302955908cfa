using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

public sealed class JobsCommandTests
{
    [Theory]
    [InlineData(true, @"SIZE +STARTED +ENDED +STATE\n.* 2027-01-1\d \d\d:\d\d +- +done\n")]
    [InlineData(false, @"^JOB +MODEL +REVISION +SIZE +STATE\n.* done\n")]
    public async Task Jobs_ListsCopies_AndKeepsThePipedColumns(bool isTerminal, string table)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.ReplyWith(new JobsReply
        {
            Jobs = { new JobInfo { Number = 1, Model = "org/a", State = "done", StartedMs = 1_800_000_000_000 } },
            Copies = { new FetchInfo { Name = "org/b" } },
        });
        var run = new CliRun { IsTerminal = isTerminal, Variables = { ["NO_COLOR"] = "1" } };
        Assert.Matches(table + @"\nCopying: +org/b", (await daemon.RunAsync(run, ["jobs"])).Out);
    }
}
