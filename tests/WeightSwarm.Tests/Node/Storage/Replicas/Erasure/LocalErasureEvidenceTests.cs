using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Node.Storage.Scrub;

namespace WeightSwarm.Tests.Node.Storage.Replicas.Erasure;

/// <summary>
/// The facts that come from this node's disks and database. Each test starts from a state that permits an erasure, and
/// changes one thing.
/// </summary>
public sealed class LocalErasureEvidenceTests : IAsyncDisposable
{
    private readonly TwoFolderRig _rig = new();
    private LocalReplica _replica;

    public LocalErasureEvidenceTests() => _replica = _rig.CreateReplica(_rig.Second, SliceState.Held, SliceState.Held);

    private ErasureEvidence Evidence => _rig.Node.Get<ErasureEvidence>();

    private NodeStore Store => _rig.Node.Store;

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Theory]
    [InlineData("the other copy is suspect")]
    [InlineData("this copy is served")]
    [InlineData("the other disk is unplugged")]
    [InlineData("this disk is unplugged")]
    [InlineData("the folders are linked")]
    public async Task Duplicate_WithoutASeparateServedCopy_IsKept(string change)
    {
        _rig.Write(_rig.First);
        _rig.Write(_rig.Second);
        Assert.True(await PermitsAsync(ErasureReason.LocalDuplicate));

        if (change == "the other copy is suspect") _replica.SetState(0, SliceState.Suspect);
        else if (change == "this copy is served") _replica.SetFolder(0, _rig.First);
        else if (change == "the other disk is unplugged") _rig.Unplug(_rig.Second);
        else if (change == "this disk is unplugged") _rig.Unplug(_rig.First);
        else _rig.LinkFolders();

        Assert.False(await PermitsAsync(ErasureReason.LocalDuplicate));
    }

    [Theory]
    [InlineData("a held slice")]
    [InlineData("the rest of a damaged slice")]
    [InlineData("trash")]
    [InlineData("another folder's files")]
    public async Task Leftover_ThatMayBeACopy_IsKept(string data)
    {
        _rig.Write(_rig.First);
        _rig.Write(_rig.Second);
        Assert.True(await PermitsAsync(ErasureReason.Unverified));

        if (data == "a held slice") _replica.SetFolder(0, _rig.First);
        else if (data == "the rest of a damaged slice") _rig.First.Partial = SliceSet.Create([0]);
        else if (data == "trash") _rig.Trash(0);
        else _rig.LinkFolders();

        Assert.False(await PermitsAsync(ErasureReason.Unverified));
    }

    [Theory]
    [InlineData("the slice was released with proofs")]
    [InlineData("the preview did not name the model")]
    [InlineData("the drain is cancelled")]
    public async Task Trash_ThatNoDeadlineCovers_IsNotErasedByOrder(string change)
    {
        var nowMs = Store.Deadlines.StartTimer();
        Store.Values.Drain.Save(new NodeDrainRequest(nowMs, nowMs));
        _rig.Trash(0, isUnproven: true);
        Assert.True(await PermitsAsync(ErasureReason.OwnersOrder));

        if (change == "the slice was released with proofs") _rig.Trash(0);
        else if (change == "the drain is cancelled") Store.Values.Drain.Save(null);
        else Store.Models.Flags.Set(_rig.First.Key, ModelFolderStateKey.OutsidePreview);

        Assert.False(await PermitsAsync(ErasureReason.OwnersOrder));
    }

    [Theory]
    [InlineData("it was released without proofs")]
    [InlineData("the node has only just started")]
    public async Task TrashOfAnUnlistedModel_ThatMayBeTheLastCopy_IsKept(string change)
    {
        _rig.Unlist();
        _rig.Trash(0);
        _rig.Node.PeersAnswer = false;
        Assert.True(await PermitsAsync(ErasureReason.CopiesElsewhere));

        if (change == "it was released without proofs") _rig.Trash(0, isUnproven: true);
        else _rig.Node.AddPeer();

        Assert.False(await PermitsAsync(ErasureReason.CopiesElsewhere));
    }

    [Theory]
    [InlineData("a fetch")]
    [InlineData("the rest of a damaged slice")]
    [InlineData("a move")]
    [InlineData("trash")]
    [InlineData("an unplugged disk")]
    [InlineData("unrecorded data")]
    [InlineData("a known alias")]
    [InlineData("a new link")]
    public async Task Folder_ThatMayHaveData_IsNotRemoved(string obstacle)
    {
        var folder = _rig.First;
        _rig.Write(_rig.Second);
        Assert.True(await Evidence.HasOnlyLeftoversAsync(_replica, folder));

        if (obstacle == "a fetch") _replica = _rig.CreateReplica(folder, SliceState.Fetching, SliceState.Missing);
        else if (obstacle == "the rest of a damaged slice") folder.Partial = SliceSet.Create([0]);
        else if (obstacle == "a move") _replica.SetMoving(SliceSet.Create([0]), folder);
        else if (obstacle == "trash") _rig.Trash(0);
        else if (obstacle == "an unplugged disk") _rig.Unplug(folder);
        else if (obstacle == "unrecorded data") _rig.Write(folder);
        else if (obstacle == "a known alias") folder.IsAlias = true;
        else
        {
            _rig.LinkFolders();
            // The search for unrecorded data skips deleted slices.
            folder.Unfreed.UnionWith([0, 1]);
        }

        Assert.False(await _rig.Node.Get<ErasureGate>()
            .RemoveEmptyFolderAsync(_replica, folder, () => Task.CompletedTask, CancellationToken.None));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void KeptFolder_IsProbedWithANewFile_UnlessItIsTheOwners(bool isOwners)
    {
        var (second, writes) = (_rig.Second, 0);
        _rig.Write(_rig.First);
        _rig.Write(second);
        var ownKey = second.Key with { Folder = _rig.GetRoot(second) };
        var own = new ReplicaFolder(ownKey, donation: null, second.SaveFolder, second.Files) { IsWritable = true };
        second.Disk.BeforeAccess = access => writes += access == DiskAccess.Write ? 1 : 0;

        Assert.True(ErasureEvidence.AreSeparate(
            [_rig.Node.GetFilePath("a")], new LocalReplica(_rig.Node.Content, [isOwners ? own : second], [])));

        Assert.Equal(isOwners, writes == 0);
    }

    [Fact]
    public void Download_WithATruncatedFile_IsIncomplete()
    {
        var (root, metainfo) = (_rig.GetRoot(_rig.First), _rig.Node.Content.Metainfo);
        _rig.Write(_rig.First);
        Assert.True(ErasureEvidence.HasAllFiles(root, metainfo));

        File.WriteAllBytes(Path.Combine(root, "b"), [1]);

        Assert.False(ErasureEvidence.HasAllFiles(root, metainfo));
    }

    [Fact]
    public void Download_WithAFolderOfAFilesSize_IsIncomplete()
    {
        var root = _rig.GetRoot(_rig.First);
        _rig.Write(_rig.First);
        var bytes = new byte[FileMetadata.Read(Path.Combine(root, "d"))!.Bytes];
        var metainfo = ScrubbedModel.Describe([ScrubbedModel.Files[0], ("d", bytes)]).Metainfo;

        Assert.False(ErasureEvidence.HasAllFiles(root, metainfo));
    }

    private async Task<bool> PermitsAsync(ErasureReason reason)
    {
        var facts = await Evidence.CollectAsync(
            _replica, _rig.First, SliceSet.Create([0]), reason, CancellationToken.None);
        return ErasureRule.Permits(reason, facts.GetValueOrDefault(0));
    }
}
