using WeightSwarm.Export.Restore;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Tests.Node.State.Store;
using WeightSwarm.Tests.Node.Storage.Scrub;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Export.Restore;

/// <summary>File a has pieces 0 to 4, b has pieces 5 and 6, and d/c is piece 7.</summary>
public sealed class ArrivingFileHasherTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly ModelContent _content = ScrubbedModel.Describe(ScrubbedModel.Files);
    private readonly bool[] _staged = new bool[ScrubbedModel.Pieces];
    private readonly RestoreStagingFolder _staging;
    private readonly ArrivingFileHasher _hasher;

    public ArrivingFileHasherTests()
    {
        _staging = RestoreStagingFolder.Open(_content.Entry, _folder.At("target"));
        _hasher = new(RestoreFileSelection.Create(_content, []), _staging, _ => { }, _staged);
    }

    private IEnumerable<string> Hashed => _staging.HashedFiles.Select(file => file.Path).Order(StringComparer.Ordinal);

    public void Dispose()
    {
        _staging.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public void FilesThatArriveSideBySide_AreHashedWithoutReadingThem()
    {
        Add(5, 0, 1, 7, 2, 6, 3, 4);

        Assert.Equal(["a", "b", "d/c"], Hashed);
        Assert.All(_staged, Assert.True);
    }

    [Fact]
    public void PieceThatOvertookAnother_IsReadFromItsFile()
    {
        WriteFiles();

        Add(0, 2, 4, 3, 1, 6);

        Assert.Equal(["a"], Hashed);
    }

    [Fact]
    public void FileThatCannotBeReadOrDiffers_IsLeftForTheFinalCheck()
    {
        Add(6, 5);
        _hasher.Add(7, new byte[100]);

        Assert.Empty(Hashed);
    }

    [Fact]
    public async Task PiecesOfAnEarlierRun_AreHashedDuringTheTransfer_EvenAfterAnIncompleteFile()
    {
        WriteFiles();
        (_staged[5], _staged[6]) = (true, true);

        await _hasher.HashDuringAsync(async () =>
        {
            await Eventually.True(() => Hashed.Any(), TimeSpan.FromMinutes(1), () => "b was not hashed");
            return false;
        }, CancellationToken.None);

        Assert.Equal(["b"], Hashed);
    }

    private void WriteFiles() => ScrubbedModel.Write(Path.Combine(_staging.Files, _content.Metainfo.Name));

    private void Add(params int[] pieces)
    {
        foreach (var piece in pieces)
        {
            var index = _content.Metainfo.GetFileIndex(piece);
            var offset = (piece - _content.Metainfo.Files[index].FirstPiece) * ScrubbedModel.Piece;
            var bytes = (int)_content.Metainfo.GetPieceBytes(piece);
            _hasher.Add(piece, ScrubbedModel.Files[index].Content.AsSpan(offset, bytes));
        }
    }
}
