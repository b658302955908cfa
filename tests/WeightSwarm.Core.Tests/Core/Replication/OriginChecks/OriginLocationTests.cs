using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Replication.OriginChecks;

public sealed class OriginLocationTests
{
    private const string Commit = "5fa94bdc1dc1f1b2c0e8d1c8e4a0e5a7d8b1c2d3";

    private static readonly ReplicationPolicy _public = new(5, TimingProfile.Real, FailureDomainRule.Subnet, 1 << 30);
    private static readonly CatalogueEntry _cached = TestRecords.EntryValue(
        "org/model") with
    { Revision = Commit + "+1a2b" };

    [Theory]
    [InlineData("https://hub.example/a/b/resolve/main/", "https://hub.example/ a/b main")]
    [InlineData("https://hub.example:8/hf/a/b/resolve/refs%2Fpr%2F1", "https://hub.example:8/hf/ a/b refs/pr/1")]
    [InlineData("https://hub.example/b/resolve/main/", null)]
    [InlineData("https://files.example/models/b/", null)]
    [InlineData("", $"https://huggingface.co/ org/model {Commit}")]
    public void Hub_IsParsedFromTheOriginUrl(string origin, string? expected) => Assert.Equal(
        expected,
        OriginLocation.FromEntry(_cached with { Origin = origin }, _public)!.Hub is { } hub
            ? $"{hub.Root} {hub.Model} {hub.Revision}" : null);

    [Fact]
    public void HuggingFace_IsNotQueried_ForModelsThatMayComeFromElsewhere()
    {
        Assert.Null(OriginLocation.FromEntry(_cached, _public with { IsPrivate = true }));
        Assert.Null(OriginLocation.FromEntry(_cached, _public with { Timings = TimingProfile.Drill }));
        Assert.Null(OriginLocation.FromEntry(_cached with { Revision = "v1" }, _public));
        Assert.Null(OriginLocation.FromEntry(_cached with { Source = "a lab's disk" }, _public));
    }
}
