using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Core.Replication.Holdings;

public sealed class ErasureRuleTests
{
    private static readonly ErasureFacts _favourable = new()
    {
        IsLeftover = true,
        WasReleasedWithProofs = true,
        IsProvedElsewhere = true,
        HasLocalDuplicate = true,
        IsOrdered = true,
    };

    [Fact]
    public void Permits_FavourableFacts_AllowOnlyKnownReasons()
    {
        Assert.All(Enum.GetValues<ErasureReason>(), reason => Assert.True(ErasureRule.Permits(reason, _favourable)));
        Assert.False(ErasureRule.Permits((ErasureReason)99, _favourable));
    }

    [Fact]
    public void Permits_OneFactOfTheReasonIsMissing_Refuses()
    {
        (ErasureReason Reason, ErasureFacts Facts)[] cases =
        [
            (ErasureReason.CopiesElsewhere, _favourable with { IsProvedElsewhere = false }),
            (ErasureReason.CopiesElsewhere, _favourable with { GuardsCommit = true }),
            (ErasureReason.LocalDuplicate, _favourable with { HasLocalDuplicate = false }),
            (ErasureReason.OwnersOrder, _favourable with { IsOrdered = false }),
            (ErasureReason.Unverified, _favourable with { IsLeftover = false }),
        ];

        Assert.All(cases, each => Assert.False(ErasureRule.Permits(each.Reason, each.Facts)));
    }

    [Theory]
    [InlineData(true, false, true)]
    [InlineData(false, false, false)]
    [InlineData(true, true, false)]
    public void Permits_UncataloguedModel_NeedsAProvenReleaseAndNoWayBack(bool wasProven, bool mayReturn, bool permits)
    {
        var facts = _favourable with
        {
            IsUncatalogued = true,
            WasReleasedWithProofs = wasProven,
            MayBeListedAgain = mayReturn,
        };

        Assert.Equal(permits, ErasureRule.Permits(ErasureReason.CopiesElsewhere, facts));
    }

    [Theory]
    [InlineData(71, false, false)]
    [InlineData(73, false, true)]
    [InlineData(0, true, true)]
    public void FindLastCopies_OtherHolderIsLongOfflineOrLeaving_FindsTheCopy(int hours, bool isDraining, bool isLast)
    {
        var view = new SwarmFixture().WithCopies(2, timings: TimingProfile.Real).With(SwarmFixture.Model(0, 1))
            .Node(1).Node(2, hours * CommitFixture.HourMs, draining: isDraining).Holds(1, 0).Holds(2, 0).SeenBy(1);

        Assert.Equal(isLast, ErasureRule.FindLastCopies(view, view.Models[0], SwarmFixture.Now).Contains(0));
    }
}
