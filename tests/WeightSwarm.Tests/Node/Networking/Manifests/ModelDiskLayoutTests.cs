using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Storage.Replicas.Donated;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Tests.Core.Replication.Audits;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Node.Networking.Manifests;

/// <summary>Tests models whose files are split at slice boundaries.</summary>
public sealed class ModelDiskLayoutTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly AuditedModel _model = new();

    public void Dispose() => _folder.Dispose();

    private ModelContent Content => new(_model.Entry, _model.Manifest, _model.Metainfo);

    private ModelDiskLayout Cut => ModelDiskLayout.CreatePerSlice(_model.Metainfo, _model.Entry);

    private string GetPath(StoredModelFile file) => Path.Combine(_folder.Root, "save", _model.Metainfo.Name, file.Path);

    private byte[] GetBytes(StoredModelFile file)
    {
        var index = file.Pieces == 0
            ? Enumerable.Range(0, _model.Metainfo.Files.Length).First(i => _model.Metainfo.Files[i].Path == file.Path)
            : _model.Metainfo.GetFileIndex(file.FirstPiece);
        var start = (file.FirstPiece - _model.Metainfo.Files[index].FirstPiece) * _model.Metainfo.PieceLength;
        return _model.GetContent(index).Slice((int)start, (int)file.Bytes).ToArray();
    }

    private void WriteAll()
    {
        foreach (var file in Cut.All)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(GetPath(file))!);
            File.WriteAllBytes(GetPath(file), GetBytes(file));
        }
    }

    [Fact]
    public void WholeFileLayout_MatchesTheTorrent() => Assert.Equal(
        _model.Metainfo.Files.Select(f => (f.Path, f.Bytes, f.FirstPiece, f.Pieces)),
        ModelDiskLayout.CreateWhole(_model.Metainfo).All.Select(f => (f.Path, f.Bytes, f.FirstPiece, f.Pieces)));

    [Fact]
    public void PerSliceLayout_HasEveryPieceOnce_AndNoFileInTwoSlices()
    {
        Assert.Equal(_model.Metainfo.Bytes, Cut.All.Sum(file => file.Bytes));
        Assert.Equal(
            Enumerable.Range(0, _model.Metainfo.Pieces),
            Cut.All.SelectMany(file => Enumerable.Range(file.FirstPiece, file.Pieces)));
        foreach (var file in Cut.All.Where(file => file.Pieces > 0))
        {
            Assert.Equal(
                _model.Entry.GetSliceIndex(file.FirstPiece),
                _model.Entry.GetSliceIndex(file.FirstPiece + file.Pieces - 1));
            Assert.All(Enumerable.Range(file.FirstPiece, file.Pieces), piece => Assert.Equal(file, Cut.GetFile(piece)));
        }
        Assert.Contains(Cut.All, file => file.Path == "g/slice-00003");
        Assert.Contains(Cut.All, file => file.Path == "a");
    }

    [Fact]
    public void DownloadedFiles_AreSplitAtSliceBoundaries_AndExtraFilesAreDeleted()
    {
        foreach (var file in ModelDiskLayout.CreateWhole(_model.Metainfo).All)
        {
            var path = _folder.At("new", file.Path);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllBytes(path, GetBytes(file));
        }
        File.WriteAllText(_folder.At("new", "secret.key"), "none of the model's");

        Disk.Of(_folder.At("new"))
            .Run(() => DownloadedFileMover.Place(_folder.At("new"), _folder.At("save"), _model.Metainfo, Cut));

        Assert.All(Cut.All, file => Assert.Equal(GetBytes(file), File.ReadAllBytes(GetPath(file))));
        Assert.False(Directory.Exists(_folder.At("new")));
        Assert.True(SliceEraser.EraseAll(Content, Cut, _folder.At("save")));
    }

    [Fact]
    public void Erase_AnySlices_LeavesExactlyTheOthers()
    {
        var random = new SplitMix64(12);
        for (var round = 0; round < 30; round++)
        {
            WriteAll();
            var all = Enumerable.Range(0, _model.Entry.Slices).ToList();
            var erased = SliceSet.Create(all.Where(_ => random.NextBelow(2) == 0));
            var kept = SliceSet.Create(all.Except(erased.Slices));
            Assert.Equal(0, SliceEraser.Erase(Content, Cut, _folder.At("save"), erased, kept));
            foreach (var file in Cut.All.Where(file => file.Pieces > 0))
                if (kept.Contains(_model.Entry.GetSliceIndex(file.FirstPiece)))
                    Assert.Equal(GetBytes(file), File.ReadAllBytes(GetPath(file)));
                else Assert.False(File.Exists(GetPath(file)), $"{file.Path} is still there (round {round})");
        }
        Assert.True(SliceEraser.EraseAll(Content, Cut, _folder.At("save")));
        Assert.False(Directory.Exists(_folder.At("save")));
    }
}
