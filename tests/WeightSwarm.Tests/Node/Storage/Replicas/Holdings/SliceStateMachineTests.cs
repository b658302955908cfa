using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Tests.Node.Storage.Replicas.Holdings;

public class SliceStateMachineTests
{
    private const int Slices = 12;

    [Fact]
    public void SetState_InvalidTransition_ReportsModelSliceAndStates()
    {
        var states = CreateStates(held: [3]);
        var error = Assert.Throws<InvalidOperationException>(() => states.SetState(3, SliceState.Fetching));
        Assert.Equal("org/model: slice 3 cannot change state from Held to Fetching", error.Message);
        Assert.Equal(SliceState.Held, states[3]);
    }

    /// <summary>
    /// A slice is advertised only after it has been flushed to disk, or restored intact from the trash.
    /// </summary>
    [Fact]
    public void Held_IsReachableOnlyFromFlushingAndTrash() => Assert.Equal(
        [SliceState.Flushing, SliceState.Trash],
        Enum.GetValues<SliceState>().Where(from => SliceStateMachine.CanTransition(from, SliceState.Held)));

    /// <summary>Only released slices can be deleted, and only held slices can be released.</summary>
    [Fact]
    public void Trash_IsReachableOnlyFromHeld() => Assert.Equal(
        [SliceState.Held],
        Enum.GetValues<SliceState>().Where(from => SliceStateMachine.CanTransition(from, SliceState.Trash)));

    [Fact]
    public void Constructor_SliceInSeveralSets_PrefersHeldThenTrash()
    {
        var states = CreateStates(held: [1], trash: [1, 2], suspect: [1, 2, 3]);
        Assert.Equal(
            [SliceState.Missing, SliceState.Held, SliceState.Trash, SliceState.Suspect],
            Enumerable.Range(0, 4).Select(slice => states[slice]));
    }

    [Fact]
    public void RandomTransitions_LeaveEachSliceInExactlyOneState()
    {
        var (states, random) = (CreateStates(held: [0, 5], trash: [1], suspect: [7]), new Random(1));
        for (var step = 0; step < 2000; step++)
        {
            var (slice, to) = (random.Next(Slices), (SliceState)random.Next(7));
            if (SliceStateMachine.CanTransition(states[slice], to)) states.SetState(slice, to);
            var sets = Enum.GetValues<SliceState>().Select(state => (State: state, In: states.GetSlices(state)))
                .ToList();
            Assert.Equal(Slices, sets.Sum(set => set.In.Count));
            Assert.All(sets, set => Assert.All(set.In.Slices, s => Assert.Equal(set.State, states[s])));
        }
    }

    private static SliceStateMachine CreateStates(int[]? held = null, int[]? trash = null, int[]? suspect = null) =>
        new(
            "org/model", Slices, SliceSet.Create(held ?? []), SliceSet.Create(trash ?? []),
            SliceSet.Create(suspect ?? []));
}
