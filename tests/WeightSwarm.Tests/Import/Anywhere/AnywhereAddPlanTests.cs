using WeightSwarm.Import.Anywhere.Jobs;

namespace WeightSwarm.Tests.Import.Anywhere;

public sealed class AnywhereAddPlanTests
{
    private readonly RemoteCommit _commit = new();

    [Fact]
    public void Create_PartialCopies_KeepThePlainRevisionOnlyForOneHoldersFiles()
    {
        var (first, second) = (_commit.CreateCopy(1, "a.bin"), _commit.CreateCopy(2, "b.bin"));

        var one = AnywhereAddPlan.Create(_commit.Query, [first], []);
        var both = AnywhereAddPlan.Create(_commit.Query, [first, second], []);

        Assert.Equal(_commit.Query.Commit, one.Revision);
        Assert.StartsWith($"{_commit.Query.Commit}+", both.Revision);
        Assert.Equal("README.md", Assert.Single(both.Shortfall!.Paths));
    }

    [Fact]
    public void Create_StoredPart_StaysIncompleteUntilTheRestIsFound()
    {
        var part = _commit.CreateCopy(1, "a.bin", "b.bin");
        var own = new PreservedCopy(part.Commit, part.Coverage, _commit.Proof, IsHeld: true);

        var again = AnywhereAddPlan.Create(_commit.Query, [part], [own]);
        var later = AnywhereAddPlan.Create(_commit.Query, [_commit.CreateCopy(2, "README.md")], [own]);

        Assert.NotNull(again.Known);
        Assert.NotNull(again.Shortfall);
        Assert.Null(later.Known);
        Assert.Null(later.Shortfall);
        Assert.Equal((_commit.Query.Commit, 3, 2), (later.Revision, later.Files, later.Held.Count));
    }
}
