using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Holdings;

namespace WeightSwarm.Tests.Core.Replication.Holdings;

public sealed class CopySelectorTests
{
    [Fact]
    public void Erasure_TakesTheLeastValuableFirst()
    {
        var values = Enum.GetValues<CopyValue>();
        var copies = values.OrderDescending().SelectMany(value => Create($"{value}", 1, value)).ToList();
        for (var count = 0; count <= values.Length; count++)
            Assert.Equal(values[..count], CopySelector.SelectForErasure(copies, count).Select(copy => copy.Value));
    }

    [Theory]
    [InlineData(2, "small")]
    [InlineData(3, "medium")]
    [InlineData(9, "large")]
    public void Erasure_LosesTheSmallestModelThatIsEnough(int bytes, string victim) =>
        AssertVictim(victim, bytes, [.. Create("small", 2), .. Create("medium", 5), .. Create("large", 9)]);

    [Fact]
    public void Erasure_SparesAModelWhoseFilesAPinnedOneKeeps()
    {
        var sharing = Create("old", 2).Concat(Create("pinned", 2, CopyValue.LastOfPinned))
            .Select(copy => copy with { Bytes = 0, SharedFiles = [(GetId("weights"), 2)] });
        AssertVictim("other", 2, [.. sharing, .. Create("other", 3, CopyValue.LastOfVanished)]);
    }

    [Fact]
    public void Erasure_StaysWithTheModelInThePreview() => AssertVictim(
        "named", 1, [.. Create("other", 1).Select(c => c with { IsOutsidePreview = true }), .. Create("named", 5)]);

    private static Hash256 GetId(string name) => Hash256.Compute(System.Text.Encoding.UTF8.GetBytes(name));

    private static IEnumerable<ValuedCopy> Create(string name, int slices, CopyValue value = CopyValue.Last) =>
        Enumerable.Range(0, slices).Select(slice => new ValuedCopy(GetId(name), slice, Bytes: 1, value));

    private static void AssertVictim(string name, int bytes, List<ValuedCopy> copies) => Assert.Equal(
        Enumerable.Repeat(GetId(name), bytes), CopySelector.SelectForErasure(copies, bytes).Select(copy => copy.Model));
}
