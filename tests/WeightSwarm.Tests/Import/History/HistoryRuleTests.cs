using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.History;
using WeightSwarm.Tests.Core.Content.Models;

namespace WeightSwarm.Tests.Import.History;

public sealed class HistoryRuleTests
{
    private static readonly CatalogueEntry _entry = NamedEntry.Create("lab/m", new('a', 40), 1);

    [Fact]
    public void TenThousandTags_AreBounded_AndDoNotHoldUpTheNewestCommits()
    {
        var tags = Enumerable.Range(1, 10_000).Select(step => (new GitRef($"step{step}", true, 0), $"tag{step}"));
        var limit = HistoryRule.GetMaxExamined(_entry.FirstCommit);

        var order = HistoryRule.Order(["parent", "grandparent"], tags, limit);

        Assert.Equal(102, order.Count);
        Assert.Equal(["step10000", "parent", "step9999", "grandparent"], order.Take(4).Select(one => one.Revision));
    }

    [Fact]
    public void OnlyTags_NameACommit_AndNeverAsMain()
    {
        GitRef[] refs = [new("v1", true, 0), new("main", true, 0), new("HEAD", true, 0), new("dev", false, 0)];

        var order = HistoryRule.Order(["parent", "tagged"], refs.Select(one => (one, "tagged")), maxTagged: 5);

        Assert.Equal(["tagged", "parent"], order.Select(one => one.Revision));
        Assert.Equal("v1", Assert.Single(order[0].Tags).Name);
    }

    [Fact]
    public void BareName_OfAnEntryWithoutBranches_IsNotMadeAmbiguousByHistory()
    {
        var earlier = new CommitAttachment("lab/m", new('b', 40), default, Bytes: 1, Files: 1, AddedMs: 5)
        {
            Aliases = ModelAliases.None.WithoutMain(),
            IsHistory = true,
        };

        var name = ModelReferenceResolver.Resolve("lab/m", new([.. _entry.Attach([earlier]).ListCommits()]));

        Assert.Empty(name.Rivals);
        Assert.Equal(_entry.Revision, name.Commit!.Revision);
    }

    [Fact]
    public void Secret_IsFoundInALargeLogToo()
    {
        var log = $"{new string(' ', 5 << 20)}hf_{new string('a', 34)}";

        Assert.NotNull(HistoryRule.FindSecret("train.log", System.Text.Encoding.ASCII.GetBytes(log)));
    }

    [Theory]
    [InlineData(19, 400)]
    [InlineData(1_000, 50)]
    [InlineData(100_000, 4)]
    public void LargerCatalogue_KeepsLessOfEachHistory(int models, int expected) =>
        Assert.Equal(expected, HistoryRule.GetMaxKept(models));

    [Theory]
    [InlineData("", false, false)]
    [InlineData("main v1", false, false)]
    [InlineData("v1 main", false, true)]
    [InlineData("main", true, true)]
    public void ExistingEntry_WasExplicit_UnlessItWasAddedAsMain(string names, bool isIncidental, bool expected)
    {
        var refs = names.Split(' ').Select(name => new GitRef(name, false, 1) { IsIncidental = isIncidental });

        var head = Assert.Single(HistoryRule.ListHeads([_entry with { Aliases = ModelAliases.Create(refs, []) }]));

        Assert.Equal(expected, HistoryRule.WasExplicit(head));
    }
}
