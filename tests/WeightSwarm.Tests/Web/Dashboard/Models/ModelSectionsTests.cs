using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.State.Store;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Models;

namespace WeightSwarm.Tests.Web.Dashboard.Models;

public sealed class ModelSectionsTests
{
    private const string Hostile = "<script>alert(1)</script>";

    private static readonly DateTimeOffset _now = new(2026, 6, 15, 12, 0, 0, TimeSpan.FromHours(2));

    [Theory]
    [InlineData("https://hub.example/org/model", true)]
    [InlineData("javascript:alert(1)", false)]
    [InlineData(Hostile, false)]
    public void Source_IsALink_OnlyForWebUrls(string source, bool isLink)
    {
        var page = ModelProvenanceSection.Render(
            new ShowReply { Model = new ModelInfo { Source = source, Licence = Hostile } }, proof: null,
            new OriginInfo { Words = Hostile }, DateTimeOffset.UnixEpoch).ToString();
        Assert.Equal(isLink, page.Contains("<a ", StringComparison.Ordinal));
        Assert.DoesNotContain("<script", page, StringComparison.Ordinal);
    }

    [Fact]
    public void FindableRow_ShowsTheAnswerAsText()
    {
        var show = new ShowReply { Model = new(), Findable = new() { Text = $"yes, through node {Hostile}" } };
        var page = ModelProvenanceSection.Render(show, proof: null, origin: null, _now).ToString();
        Assert.Contains("Yes, through node", page, StringComparison.Ordinal);
        Assert.DoesNotContain("<script", page, StringComparison.Ordinal);
    }

    [Fact]
    public void PartRow_LargeModel_IsMergedIntoRuns()
    {
        var why = new WhyReply { Model = new ModelInfo { TargetCopies = 2 } };
        for (uint part = 0; part < 5000; part++)
            why.Slices.Add(new WhySlice
            {
                Slice = part,
                Copies = { new WhyCopy { NodeId = "a", Counted = part < 4000, Verified = part < 1000 } },
            });
        var row = ModelSliceStateBar.FromWhyReply(why, "a", isHere: false);
        Assert.Equal(
            [("checked", 0, 1000), ("unchecked", 1000, 3000), ("idle", 4000, 1000)],
            row.GetRuns(maxSeparate: 60).Select(run => (run.Kind, run.First, run.Count)));
        Assert.Equal("1000 parts checked, 3000 parts not checked yet, 1000 parts not counted", row.Describe());
        Assert.Equal("5000 parts not held", ModelSliceStateBar.FromWhyReply(why, "b", isHere: false).Describe());
    }

    [Theory]
    [InlineData("Steady at 3.", 3, 3)]
    [InlineData("3 copies now; the lowest count was 1 (5 June).", 3, 2, 1, 3)]
    [InlineData("1 copy now, down from 2.", 1, 3, 2)]
    [InlineData("0 copies now, down from 1.", 0, 1, 0)]
    [InlineData("This node has never recorded a copy.", 0, 0)]
    public void History_StartsWithASummary(string summary, int copies, params int[] past)
    {
        var page = ReplicaCountHistorySection.Render(
            [.. past.Select((count, at) => CreateEntry(count, daysAgo: 11 - at))], copies, target: 3, _now).ToString();
        Assert.Contains(summary, page, StringComparison.Ordinal);
    }

    [Fact]
    public void History_HasAGap_WhereNothingWasRecorded()
    {
        var page = ReplicaCountHistorySection.Render(
            [CreateEntry(3, daysAgo: 300), CreateEntry(2, daysAgo: 10)], 2, target: 3, _now).ToString();
        Assert.Equal(2, page.Split("class=\"line\" d=\"")[1].Split('"')[0].Count(c => c == 'M'));
    }

    private static ReplicaCountHistoryEntry CreateEntry(int copies, int daysAgo) =>
        new(Hash256.Compute([1]), _now.AddDays(-daysAgo).ToUnixTimeMilliseconds(), copies);
}
