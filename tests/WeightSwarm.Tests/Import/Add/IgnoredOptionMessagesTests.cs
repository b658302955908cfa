using WeightSwarm.Import.Add;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Import.Add;

public sealed class IgnoredOptionMessagesTests
{
    private const string Url = "https://example.org/a/";

    [Theory]
    [InlineData(0, 0, "", "")]
    [InlineData(0, 5, "", "")]
    [InlineData(3, 3, Url, Url)]
    public void Format_RequestMatchesTheEntry_GivesNoNotes(int copies, int requested, string origin, string wanted) =>
        Assert.Empty(IgnoredOptionMessages.Format(
            new(TestRecords.EntryValue("a/b") with { Copies = copies, Origin = origin }), 5, requested, wanted));

    [Theory]
    [InlineData(0, 2, "the target is still 5 copies, not 2")]
    [InlineData(3, 5, "the target is still 3 copies, not 5")]
    public void Format_DifferentCopies_ReportsTheUnchangedTarget(int copies, int requested, string note) =>
        Assert.Contains(
        note, Assert.Single(
            IgnoredOptionMessages.Format(
                new(TestRecords.EntryValue("a/b") with { Copies = copies }), 5, requested, "")),
        StringComparison.Ordinal);

    [Fact]
    public void Format_DifferentLicence_NamesBoth()
    {
        var entry = TestRecords.EntryValue("a/b") with { Licence = "GPL-3.0-only" };
        Assert.Empty(IgnoredOptionMessages.Format(new(entry), 5, 0, "", "GPL-3.0"));
        Assert.Equal(
            "warning: the model is catalogued with the licence GPL-3.0-only, not MIT",
            Assert.Single(IgnoredOptionMessages.Format(new(entry), 5, 0, "", "MIT")));
    }

    [Theory]
    [InlineData("", "without an origin")]
    [InlineData("https://example.org/b/", "with the origin https://example.org/b/")]
    public void Format_DifferentOrigin_NamesTheRecordedOne(string recorded, string note) => Assert.EndsWith(
        note, Assert.Single(
            IgnoredOptionMessages.Format(new(TestRecords.EntryValue("a/b") with { Origin = recorded }), 5, 0, Url)),
        StringComparison.Ordinal);
}
