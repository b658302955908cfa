using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Node.Storage.Scrub;

namespace WeightSwarm.Tests.Node.Storage.Replicas.Erasure;

/// <summary>An erasure touches only what its reason covers, and only while that still holds.</summary>
public sealed class ErasureGateScopeTests : IAsyncDisposable
{
    private readonly TwoFolderRig _rig = new();
    private readonly LocalReplica _replica;

    public ErasureGateScopeTests()
    {
        _rig.Write(_rig.First);
        _rig.Unlist();
        _rig.Trash(0);
        _replica = _rig.CreateReplica(_rig.First, SliceState.Missing, SliceState.Missing);
    }

    private ReplicaRig Node => _rig.Node;

    private ErasureGate Gate => Node.Get<ErasureGate>();

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Theory]
    [InlineData("deleted")]
    [InlineData("unrecorded")]
    [InlineData("being fetched")]
    [InlineData("damaged")]
    [InlineData("trash")]
    [InlineData("being moved")]
    [InlineData("served through an alias")]
    public async Task FileOfAnErasedSlice_IsDeleted_OnlyIfItsOtherSliceIs(string other)
    {
        if (other == "being fetched") _replica.SetState(1, SliceState.Fetching);
        else if (other == "damaged") _rig.First.Partial = SliceSet.Create([1]);
        else if (other == "trash") _rig.Trash(1);
        else if (other == "being moved") _replica.SetMoving(SliceSet.Create([1]), _rig.First);
        else if (other == "served through an alias")
        {
            _replica.SetFolder(1, _rig.Second);
            _replica.SetState(1, SliceState.Flushing);
            _rig.First.IsAlias = true;
        }
        // Otherwise the search for unrecorded data would spare it in every case.
        if (other != "unrecorded") _rig.First.Unfreed.Add(1);

        Assert.True(await EraseFirstSliceAsync());

        Assert.Equal(other != "deleted", File.Exists(Node.GetFilePath("a")));
    }

    [Fact]
    public async Task Slice_WhileTheDatabaseIsUnsaved_IsKept()
    {
        Node.FillStateDisk();

        Assert.False(await EraseFirstSliceAsync());

        Node.AssertIntact();
    }

    [Fact]
    public async Task Folder_WhoseRemovalCouldNotBeSaved_IsKept()
    {
        await Assert.ThrowsAsync<IOException>(() => Gate.RemoveEmptyFolderAsync(_replica, _rig.Second, () =>
        {
            Node.FillStateDisk();
            return Task.CompletedTask;
        }, CancellationToken.None));

        Assert.True(Directory.Exists(_rig.Second.SaveFolder));
    }

    [Fact]
    public async Task Model_IsErasedOnlyUnderAnOrder_AndOnlyWithItsOwnQuarantine()
    {
        var quarantine = Directory.CreateDirectory(DonationStructure.GetQuarantineFolder(Node.Donation.Path)).FullName;
        var foreign = Path.Combine(quarantine, "1-0123456789abcdef-0");
        await File.WriteAllTextAsync(foreign, "a piece");
        Assert.False(await EraseModelAsync());
        Node.AssertIntact();

        Node.Store.Models.MarkForDeletion(Node.Key.Model, DeletionOrder.Unshare);

        Assert.True(await EraseModelAsync());
        Assert.True(File.Exists(foreign));
    }

    [Fact]
    public async Task Download_ThatAnEarlierRunMovedIntoPlace_IsNotClearedAway()
    {
        await Gate.ClearForDownloadAsync(Node.Content, Node.Donation, _rig.GetRoot(_rig.First));

        Node.AssertIntact();
    }

    [Fact]
    public async Task Download_WhileTheDatabaseIsUnsaved_FailsAsAFullDisk()
    {
        ScrubbedModel.Write(Node.At("download"));
        Node.FillStateDisk();

        var error = await Assert.ThrowsAsync<IOException>(
            () => Gate.ClearForDownloadAsync(Node.Content, Node.Donation, Node.At("download")));

        Assert.Equal(Errno.NoSpace, error.HResult);
        Node.AssertIntact();
    }

    [Theory]
    [InlineData("nothing")]
    [InlineData("the kept model is unloaded")]
    [InlineData("the kept file is suspect")]
    [InlineData("the redundant file is suspect")]
    [InlineData("the kept file is replaced")]
    [InlineData("the kept file is modified")]
    public void IdenticalFile_IsReplacedWithALink_OnlyIfNothingHasChanged(string change)
    {
        _rig.Write(_rig.Second);
        var redundant = new DeduplicationCandidateFile(CreateHeld(_rig.First), _rig.First, Index: 0);
        var kept = new DeduplicationCandidateFile(CreateHeld(_rig.Second), _rig.Second, Index: 0);
        var compared = kept.Stat()!;
        Node.Get<ReplicaTable>().Add(kept.Replica);

        if (change == "the kept model is unloaded") Node.Get<ReplicaTable>().Remove(kept.Replica);
        else if (change == "the kept file is suspect") kept.Replica.SetState(0, SliceState.Suspect);
        else if (change == "the redundant file is suspect") redundant.Replica.SetState(0, SliceState.Suspect);
        else if (change == "the kept file is replaced") compared = compared with { Inode = compared.Inode + 1 };
        else if (change == "the kept file is modified") compared = compared with { ModifiedNs = 0 };

        Assert.Equal(change == "nothing", Gate.ReplaceWithLink(new DuplicateFilePair(redundant, kept, compared)));
        Assert.Equal(change == "nothing" ? 2 : 1, redundant.Stat()!.Links);
    }

    [Fact]
    public void IdenticalFile_ThatCannotBeLinked_IsKept()
    {
        _rig.Write(_rig.Second);
        var redundant = new DeduplicationCandidateFile(CreateHeld(_rig.First), _rig.First, Index: 0);
        var kept = new DeduplicationCandidateFile(CreateHeld(_rig.Second), _rig.Second, Index: 0);
        Node.Get<ReplicaTable>().Add(kept.Replica);
        // No link is made to a file of the wrong size.
        File.WriteAllBytes(kept.Path, [1]);

        var error = Assert.Throws<IOException>(
            () => Gate.ReplaceWithLink(new DuplicateFilePair(redundant, kept, kept.Stat()!)));

        Assert.Contains("hard links", error.Message, StringComparison.Ordinal);
        Node.AssertIntact();
    }

    private LocalReplica CreateHeld(ReplicaFolder folder) =>
        _rig.CreateReplica(folder, SliceState.Held, SliceState.Held);

    private Task<bool> EraseModelAsync() => Gate.EraseModelAsync(
        Node.Key, Node.Donation, isPostponed: false, _ => _rig.First.Files, CancellationToken.None);

    private Task<bool> EraseFirstSliceAsync() => Gate.EraseSlicesAsync(
        _replica, _rig.First, SliceSet.Create([0]), ErasureReason.CopiesElsewhere, _ => Task.FromResult(false),
        CancellationToken.None);
}
