using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Platform.Runtime;

public sealed class FileDescriptorBudgetTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(224)]
    public void Budget_FullyUsed_FitsInEveryLimit(int runtime)
    {
        foreach (var limit in Enumerable.Range(256 + runtime, 70_000).Append(int.MaxValue))
        {
            var budget = new FileDescriptorBudget(limit, runtime);
            var temporary = FileDescriptorBudget.PerIdleEngine + Sum(budget.TemporaryEngine);
            var total = runtime + FileDescriptorBudget.Reserved + Sum(budget.MainEngine)
                + (budget.Restores + FileDescriptorBudget.DownloadEngines) * temporary + budget.GossipConnections
                + 2L * budget.HttpConnections + budget.ControlConnections + 2L * budget.WebSeedConnections
                + budget.FolderWatchers + 2L * budget.Tunnels;
            Assert.InRange(total, budget.MinLimit / 2, limit);
        }
    }

    [Fact]
    public void Budget_BelowTheMinimumLimit_StaysUsable()
    {
        var budget = new FileDescriptorBudget(64);

        Assert.Equal(256, budget.MinLimit);
        Assert.Equal(new TorrentEngineFileLimits(17, 23), budget.MainEngine);
        Assert.Equal(new TorrentEngineFileLimits(4, 10), budget.TemporaryEngine);
    }

    [Fact]
    public void Budget_WithTheServicesLimit_IsNotReduced()
    {
        var budget = new FileDescriptorBudget(65_536);

        Assert.Equal(new TorrentEngineFileLimits(256, 800), budget.MainEngine);
        Assert.Equal((256, 512, 32), (budget.TemporaryEngine.Files, budget.GossipConnections, budget.FolderWatchers));
    }

    private static long Sum(TorrentEngineFileLimits share) => share.Files + share.Connections;
}
