using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Tests.Node.Storage.Scrub;

namespace WeightSwarm.Tests.Node.Storage.Replicas.Holdings;

public class LocalSliceTests
{
    private const int Slices = 12;

    [Fact]
    public void SetState_InvalidTransition_ReportsModelSliceAndStates()
    {
        var replica = CreateReplica(held: [3]);
        var error = Assert.Throws<InvalidOperationException>(() => replica.SetState(3, SliceState.Fetching));
        Assert.Equal("org/model: slice 3 cannot change state from Held to Fetching", error.Message);
        Assert.Equal(SliceState.Held, replica[3]);
    }

    /// <summary>
    /// A slice is advertised only after it has been flushed to disk, or restored intact from the trash.
    /// </summary>
    [Fact]
    public void Held_IsReachableOnlyFromFlushingAndTrash() => Assert.Equal(
        [SliceState.Flushing, SliceState.Trash],
        Enum.GetValues<SliceState>().Where(from => LocalSlice.CanTransition(from, SliceState.Held)));

    /// <summary>Only released slices can be deleted, and only held slices can be released.</summary>
    [Fact]
    public void Trash_IsReachableOnlyFromHeld() => Assert.Equal(
        [SliceState.Held],
        Enum.GetValues<SliceState>().Where(from => LocalSlice.CanTransition(from, SliceState.Trash)));

    [Fact]
    public void Restore_SliceInSeveralSets_PrefersHeldThenTrash()
    {
        var replica = CreateReplica(held: [1], trash: [1, 2], suspect: [1, 2, 3]);
        Assert.Equal(
            [SliceState.Missing, SliceState.Held, SliceState.Trash, SliceState.Suspect],
            Enumerable.Range(0, 4).Select(slice => replica[slice]));
    }

    [Fact]
    public void RandomTransitions_LeaveEachSliceInExactlyOneState()
    {
        var (replica, random) = (CreateReplica(held: [0, 5], trash: [1], suspect: [7]), new Random(1));
        for (var step = 0; step < 2000; step++)
        {
            var (slice, to) = (random.Next(Slices), (SliceState)random.Next(7));
            if (LocalSlice.CanTransition(replica[slice], to)) replica.SetState(slice, to);
            var sets = Enum.GetValues<SliceState>().Select(state => (State: state, In: replica.GetSlices(state)))
                .ToList();
            Assert.Equal(Slices, sets.Sum(set => set.In.Count));
            Assert.All(sets, set => Assert.All(set.In.Slices, s => Assert.Equal(set.State, replica[s])));
        }
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void CancelFetch_AllowsDeletion_UnlessTheSliceWasOnceComplete(bool wasSuspect, bool isDropped)
    {
        var replica = CreateReplica(suspect: wasSuspect ? [0] : []);
        replica.SetState(0, SliceState.Fetching);

        replica.CancelFetch(0);

        Assert.Equal((SliceState.Missing, isDropped), (replica[0], replica.Dropped.Contains(0)));
    }

    [Fact]
    public void SetState_MarksTheModelDirty_AndDisownsTheRunningJob()
    {
        var (table, replica) = (new ReplicaTable(), CreateReplica());
        table.Add(replica);
        replica.SetState(0, SliceState.Flushing);
        replica.Slices[0].Job = Task.CompletedTask;
        table.Dirty.Clear();

        replica.SetState(0, SliceState.Missing);

        Assert.Equal([replica.Entry.ModelId], table.Dirty);
        Assert.Null(replica.Slices[0].Job);
    }

    private static LocalReplica CreateReplica(int[]? held = null, int[]? trash = null, int[]? suspect = null)
    {
        var (entry, manifest, metainfo) =
            ScrubbedModel.Describe([("a", new byte[(Slices - 1) * ScrubbedModel.Piece]), ("b", [1])]);
        var folder = new ReplicaFolder(
            new LocalModelKey(entry.ModelId, "/unused"), Guid.Empty, "/unused", ModelDiskLayout.CreateWhole(metainfo))
        {
            Scan = { IsRequested = false },
        };
        var slices = Enumerable.Range(0, Slices).Select(slice => LocalSlice.Restore(
            slice, folder, SliceSet.Create(held ?? []), SliceSet.Create(trash ?? []), SliceSet.Create(suspect ?? [])));
        return new LocalReplica(
            new(entry with { Model = "org/model", PiecesPerSlice = 1 }, manifest, metainfo), [folder], [.. slices]);
    }
}
