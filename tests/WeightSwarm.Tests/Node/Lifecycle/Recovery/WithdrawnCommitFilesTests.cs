using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Lifecycle.Recovery;

namespace WeightSwarm.Tests.Node.Lifecycle.Recovery;

/// <summary>The files of a withdrawn commit go, unless anything else has them.</summary>
public sealed class WithdrawnCommitFilesTests : IDisposable
{
    private readonly RecoveryRig _rig = new();
    private readonly CommitAttachment _commit, _other;
    private readonly Hash256 _file;

    public WithdrawnCommitFilesTests()
    {
        (_commit, _other) = (_rig.AddCommit(1), _rig.AddCommit(2));
        _file = _rig.GetFile(_commit);
        _rig.Write();
    }

    private WithdrawnCommitFiles Files => new(_rig.Store, _rig.Ledger);

    private CommitDeletionOrder Order => new(_rig.Entry, CommitList.Create([_commit.Withdraw()]));

    public void Dispose() => _rig.Dispose();

    [Fact]
    public void OwnFiles_LeaveBothPlaces_AndTheRestStays()
    {
        var used = _rig.Status.UsedBytes;
        Withdraw(_commit);

        Assert.Equal([_file, _commit.ProofHash!.Value], Files.FindInState([Order], []));
        Assert.True(DeleteOnDisk());

        Assert.All([_file, _commit.ManifestHash, _commit.ProofHash.Value], hash => Assert.False(_rig.IsOnDisk(hash)));
        Assert.False(File.Exists(_rig.OnDisk(RecoveryMetadataFiles.GetChecksumsName(_commit))));
        Assert.True(_rig.Status.UsedBytes < used);
        Assert.Empty(_rig.Write().Bad);
        Assert.False(_rig.IsOnDisk(_file));
    }

    [Fact]
    public void CommitThatThisNodeStillLists_IsKept()
    {
        Assert.Empty(Files.FindInState([Order], []));
        DeleteOnDisk();
        Assert.True(_rig.IsOnDisk(_file));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void FileOfACommitThatTheOrderDoesNotCover_IsKept(bool isWithdrawnToo)
    {
        var sharing = _rig.AddCommit(3, fileOf: 1);
        Withdraw(_commit);
        if (isWithdrawnToo) Withdraw(sharing);

        Assert.DoesNotContain(_file, Files.FindInState([Order], []));
        Assert.True(DeleteOnDisk());
        Assert.True(_rig.IsOnDisk(_file));
    }

    [Fact]
    public void FileOfAnotherModel_IsKeptInTheStateFolder()
    {
        var other = _rig.Entry with { ModelId = Hash256.Compute([1]) };
        Withdraw(_commit);
        Assert.Empty(Files.FindInState([Order], [other]));

        var withSameProof = other with { Attachments = [], ProofHash = _commit.ProofHash };
        Assert.Equal([_file], Files.FindInState([Order], [withSameProof]));

        _rig.Store.Entries.Save(other);
        Assert.Empty(Files.FindInState([Order], []));
    }

    [Fact]
    public void LostManifestOfAListedCommit_DeletesNothing()
    {
        File.Delete(_rig.InState(_rig.AddCommit(3, fileOf: 1).ManifestHash));
        Withdraw(_commit);

        Assert.Empty(Files.FindInState([Order], []));
        Assert.False(DeleteOnDisk());
        Assert.True(_rig.IsOnDisk(_file));
    }

    [Fact]
    public void ManifestThatOnlyTheDiskHas_IdentifiesTheFiles()
    {
        Withdraw(_commit);
        File.Delete(_rig.InState(_commit.ManifestHash));

        Assert.True(DeleteOnDisk());

        Assert.False(_rig.IsOnDisk(_file));
        Assert.True(_rig.Store.Content.IsIntact(_commit.ManifestHash));
    }

    [Fact]
    public void DeletedFile_DoesNotComeBackFromTheDisk_ButOthersDo()
    {
        var content = _rig.Store.Content;
        RecoveryRig.Rot(_rig.InState(_file));
        Assert.NotNull(content.Read(_file).Bytes);
        Withdraw(_commit);

        content.Delete(_file);
        content.Delete(_rig.GetFile(_other));

        Assert.Null(content.GetSize(_file));
        Assert.False(content.HasAnyCopy(_file));
        Assert.NotNull(content.GetSize(_rig.GetFile(_other)));
    }

    private void Withdraw(CommitAttachment commit) =>
        _rig.Store.Entries.Attach(_rig.Entry.ModelId, [commit.Withdraw()]);

    private bool DeleteOnDisk() => Files.TryDeleteOnDisk(Order, _rig.Donation.Id, _rig.Folder);
}
