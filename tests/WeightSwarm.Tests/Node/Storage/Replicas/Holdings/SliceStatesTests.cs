using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Tests.Node.Storage.Replicas.Holdings;

public class SliceStatesTests
{
    private const int Slices = 12;

    [Fact]
    public void Move_AgainstTheArrows_NamesModelSliceAndBothStates()
    {
        var states = Of(held: [3]);
        var fault = Assert.Throws<InvalidOperationException>(() => states.SetState(3, SliceState.Fetching));
        Assert.Equal("org/model: slice 3 cannot go from Held to Fetching", fault.Message);
        Assert.Equal(SliceState.Held, states[3]);
    }

    /// <summary>
    /// A slice is advertised only after it has been flushed to disk, or restored intact from the trash.
    /// </summary>
    [Fact]
    public void Held_IsReached_FromSecuringAndTrashAlone() => Assert.Equal(
        [SliceState.Securing, SliceState.Trash],
        Enum.GetValues<SliceState>().Where(from => SliceStates.CanTransition(from, SliceState.Held)));

    /// <summary>Only released slices can be deleted, and only held slices can be released.</summary>
    [Fact]
    public void Trash_IsReached_FromHeldAlone() => Assert.Equal(
        [SliceState.Held],
        Enum.GetValues<SliceState>().Where(from => SliceStates.CanTransition(from, SliceState.Trash)));

    [Fact]
    public void New_SliceThatIsNamedTwice_IsHeldBeforeItIsAnythingElse()
    {
        var states = Of(held: [1], trash: [1, 2], doubted: [1, 2, 3]);
        Assert.Equal(
            [SliceState.Missing, SliceState.Held, SliceState.Trash, SliceState.Doubted],
            Enumerable.Range(0, 4).Select(slice => states[slice]));
    }

    [Fact]
    public void Move_AnyWay_LeavesEachSliceInExactlyOneState()
    {
        var (states, random) = (Of(held: [0, 5], trash: [1], doubted: [7]), new Random(1));
        for (var step = 0; step < 2000; step++)
        {
            var (slice, to) = (random.Next(Slices), (SliceState)random.Next(7));
            if (SliceStates.CanTransition(states[slice], to)) states.SetState(slice, to);
            var sets = Enum.GetValues<SliceState>().Select(state => (State: state, In: states.GetSlices(state)))
                .ToList();
            Assert.Equal(Slices, sets.Sum(set => set.In.Count));
            Assert.All(sets, set => Assert.All(set.In.Slices, s => Assert.Equal(set.State, states[s])));
        }
    }

    private static SliceStates Of(int[]? held = null, int[]? trash = null, int[]? doubted = null) => new(
        "org/model", Slices, SliceSet.Create(held ?? []), SliceSet.Create(trash ?? []), SliceSet.Create(doubted ?? []));
}
