using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Tests.Node.State.Store;
using WeightSwarm.Tests.Node.Storage.Scrub;

namespace WeightSwarm.Tests.Node.Storage.Replicas.Fetch;

public sealed class LeftoverPieceScannerTests : IDisposable
{
    private const int Piece = ScrubbedModel.Piece;

    private readonly TempFolder _folder = new();
    private readonly FaultyReader _reader = new(new UncachedDiskReader());

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void SliceThatIsAHoleInAFullSizeFile_IsNotRead()
    {
        WriteOnly(piece: 4);

        Assert.Equal([0, 1, 2, 3], FindBadPieces(slice: 0));
        Assert.Empty(_reader.Reads);
    }

    [Fact]
    public void SinglePieceFromAnEarlierRun_IsFound()
    {
        WriteOnly(piece: 2);

        Assert.Equal([0, 1, 3], FindBadPieces(slice: 0));
    }

    private IEnumerable<int> FindBadPieces(int slice) => LeftoverPieceScanner
        .Scan(ScrubbedModel.CreateHeld(_folder.Root), slice, _reader, default).Bad.Select(bad => bad.Piece);

    private void WriteOnly(int piece)
    {
        var (path, content) = ScrubbedModel.Files[0];
        using var file = File.OpenHandle(Path.Combine(_folder.Root, path), FileMode.CreateNew, FileAccess.Write);
        RandomAccess.SetLength(file, content.Length);
        RandomAccess.Write(file, content.AsSpan(piece * Piece, Piece), piece * Piece);
    }
}
