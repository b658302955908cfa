using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Core.Replication.Audits;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Node.Storage.Replicas.Erasure;

/// <summary>Deletion cannot be undone, so only the specified slices may change.</summary>
public sealed class SliceEraserTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly AuditedModel _model = new();

    public void Dispose() => _folder.Dispose();

    private ModelContent Content => new(_model.Entry, _model.Manifest, _model.Metainfo);

    private ModelDiskLayout Files => ModelDiskLayout.CreateWhole(_model.Metainfo);

    private string GetPath(int file) => Path.Combine(Root, _model.Metainfo.Name, _model.Metainfo.Files[file].Path);

    private string Root => _folder.At("save");

    private void WriteAll()
    {
        Directory.CreateDirectory(Path.Combine(Root, _model.Metainfo.Name));
        for (var file = 0; file < _model.Metainfo.Files.Length; file++)
            File.WriteAllBytes(GetPath(file), _model.GetContent(file));
    }

    private void AssertIntact(int slice)
    {
        var (first, count) = _model.Entry.GetPieceRange(slice);
        for (var piece = first; piece < first + count; piece++)
        {
            var index = _model.Metainfo.GetFileIndex(piece);
            var at = (int)((piece - _model.Metainfo.Files[index].FirstPiece) * _model.Metainfo.PieceLength);
            var bytes = (int)_model.Metainfo.GetPieceBytes(piece);
            Assert.True(
                File.ReadAllBytes(GetPath(index)).AsSpan(at, bytes).SequenceEqual(
                    _model.GetContent(index).Slice(at, bytes)), $"piece {piece} of slice {slice} has changed");
        }
    }

    [Fact]
    public void Erase_AnySlices_LeavesOthersIntact()
    {
        const ulong seed = 11;
        var random = new SplitMix64(seed);
        for (var round = 0; round < 60; round++)
        {
            WriteAll();
            var erased = SliceSet.Create(Enumerable.Range(0, _model.Entry.Slices).Where(_ => random.NextBelow(2) == 0));
            var kept = SliceSet.Create(Enumerable.Range(0, _model.Entry.Slices).Except(erased.Slices));
            Assert.Equal(0, SliceEraser.Erase(Content, Files, Root, erased, kept));
            foreach (var slice in kept.Slices) AssertIntact(slice);
        }
    }

    [Fact]
    public void Erase_OneSliceOfLargeFile_FreesItsBlocks()
    {
        WriteAll();
        const int large = 6;
        var before = FileMetadata.Read(GetPath(large))!;
        var file = _model.Metainfo.Files[large];
        var fileSlices = Enumerable.Range(file.FirstPiece, file.Pieces).Select(_model.Entry.GetSliceIndex).Distinct()
            .ToList();
        Assert.True(fileSlices.Count > 1);
        SliceEraser.Erase(
            Content, Files, Root, SliceSet.Create([fileSlices[1]]),
            SliceSet.Create(fileSlices.Where(s => s != fileSlices[1])));
        var after = FileMetadata.Read(GetPath(large))!;
        Assert.Equal(before.Bytes, after.Bytes);
        Assert.True(after.AllocatedBytes <= before.AllocatedBytes - AuditedModel.PieceBytes,
            $"{before.AllocatedBytes} bytes before, {after.AllocatedBytes} after");
    }

    [Fact]
    public void Erase_HardLinkedFile_LeavesOtherLinkIntact()
    {
        WriteAll();
        const int large = 6;
        var other = Path.Combine(Root, "other program's");
        Assert.Equal(HardLinkResult.Created, HardLink.Create(GetPath(large), other, out _));
        var file = _model.Metainfo.Files[large];
        var fileSlices = Enumerable.Range(file.FirstPiece, file.Pieces).Select(_model.Entry.GetSliceIndex).Distinct()
            .ToList();
        var kept = SliceSet.Create(fileSlices.Where(slice => slice != fileSlices[1]));
        Assert.True(SliceEraser.Erase(Content, Files, Root, SliceSet.Create([fileSlices[1]]), kept) > 0);
        SliceEraser.Erase(Content, Files, Root, SliceSet.Create(fileSlices), SliceSet.Empty);
        Assert.False(File.Exists(GetPath(large)));
        Assert.True(File.ReadAllBytes(other).AsSpan().SequenceEqual(_model.GetContent(large)));
    }

    [Fact]
    public void Erase_FileWithNoKeptSlices_IsDeleted()
    {
        WriteAll();
        var all = SliceSet.All(_model.Entry.Slices);
        SliceEraser.Erase(Content, Files, Root, all, SliceSet.Empty);
        Assert.All(_model.Metainfo.Files.Where(f => f.Pieces > 0), f =>
            Assert.False(File.Exists(Path.Combine(Root, _model.Metainfo.Name, f.Path))));
    }

    [Fact]
    public void Erase_SliceThatIsAlsoKept_IsNotTouched()
    {
        WriteAll();
        var all = SliceSet.All(_model.Entry.Slices);
        SliceEraser.Erase(Content, Files, Root, all, all);
        foreach (var slice in all.Slices) AssertIntact(slice);
    }

    [Fact]
    public void Erase_NoSlices_DeletesNoFile_ThoughNoneIsKept()
    {
        WriteAll();
        SliceEraser.Erase(Content, Files, Root, SliceSet.Empty, SliceSet.Empty);
        for (var slice = 0; slice < _model.Entry.Slices; slice++) AssertIntact(slice);
    }

    [Fact]
    public void Erase_SliceThatIsNeitherErasedNorKept_StaysInAKeptFile()
    {
        WriteAll();
        var file = _model.Metainfo.Files[6];
        var slices = _model.Entry.GetSlices(file.FirstPiece, file.Pieces).ToList();
        SliceEraser.Erase(Content, Files, Root, SliceSet.Create([slices[0]]), SliceSet.Create([slices[0]]));
        Assert.True(File.ReadAllBytes(GetPath(6)).AsSpan().SequenceEqual(_model.GetContent(6)));
    }

    [Fact]
    public void EraseAll_DeletesOwnFiles_AndKeepsForeignOnes()
    {
        WriteAll();
        File.WriteAllText(Path.Combine(Root, ".abc.parts"), "parts");
        Assert.True(SliceEraser.EraseAll(Content, Files, Root));
        Assert.False(Directory.Exists(Root));

        WriteAll();
        var foreign = Path.Combine(Root, _model.Metainfo.Name, "a letter.txt");
        File.WriteAllText(foreign, "mine");
        Assert.False(SliceEraser.EraseAll(Content, Files, Root));
        Assert.Equal([foreign], Directory.EnumerateFiles(Root, "*", SearchOption.AllDirectories));
        Assert.True(SliceEraser.EraseAll(Content, Files, _folder.At("never there")));
    }
}
