using System.Collections.Immutable;
using WeightSwarm.Import.Follow;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Tests.Import.Follow;

/// <summary>A lab that is larger than the chosen budget is normal. Any other limit is a problem.</summary>
public sealed class FollowLimitTests
{
    [Theory]
    [InlineData(1000, 5000, 900, Severity.Note)]
    [InlineData(1000, 1000, 9000, Severity.Note)]
    [InlineData(1000, 100, 500, Severity.Attention)]
    [InlineData(0, 1000, 9000, Severity.Attention)]
    public void SkippedOlderModel_IsAProblem_UnlessTheBudgetLeavesItOut(
        long budgetBytes, long donatedBytes, long modelBytes, Severity severity) =>
        Assert.Equal(severity, Check(budgetBytes, donatedBytes, modelBytes).Kind.Severity);

    [Fact]
    public void ModelThatLacksSpace_IsReported_BesideOneBeyondTheBudget()
    {
        var problem = Check(budgetBytes: 1000, donatedBytes: 100, 500, 9000);

        Assert.Equal(Severity.Attention, problem.Kind.Severity);
        Assert.Equal(["lab/m500"], problem.Items);
    }

    private static Diagnostic Check(long budgetBytes, long donatedBytes, params long[] modelBytes)
    {
        var rule = FollowRule.Create("lab", "http://127.0.0.1", isOnce: false) with { BudgetBytes = budgetBytes };
        var repositories = modelBytes.Select(CreateReady).ToImmutableDictionary(one => one.Key);
        var follower = new Follower(new FollowState(rule, "", repositories));
        FollowProgress.Plan(
            follower, new FollowContext(2, [], [], []) { Scope = "", LargestDownloadBytes = donatedBytes });
        return Assert.Single(FollowDiagnostics.Check(follower, default, 1, ""));
    }

    private static FollowedRepository CreateReady(long bytes) =>
        new(new ListedRepository($"lab/m{bytes}", new string('a', 40), "MIT", false, 0, 0, 0), 1, IsNew: false)
        {
            Bytes = bytes,
            Head = new(bytes, "MIT") { InheritsLicence = false },
            Verdict = new FollowVerdict(FollowCode.Ready),
        };
}
