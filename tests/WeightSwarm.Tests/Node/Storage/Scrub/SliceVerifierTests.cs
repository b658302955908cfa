using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Tests.Node.State.Store;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Node.Storage.Scrub;

public sealed class SliceVerifierTests : IDisposable
{
    private const int Piece = ScrubbedModel.Piece;

    private readonly TempFolder _folder = new();
    private readonly FaultyReader _reader = new(new UncachedDiskReader());
    private readonly StoredModel _model;

    public SliceVerifierTests()
    {
        ScrubbedModel.Write(_folder.Root);
        _model = ScrubbedModel.CreateHeld(_folder.Root, Guid.NewGuid());
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Verify_IntactFiles_FindsNothing_AndReadsEveryByteOnce()
    {
        Assert.Empty(ReadAll());
        Assert.Equal(ScrubbedModel.Pieces, _reader.Reads.Count);
        Assert.Equal(ScrubbedModel.Pieces, _reader.Reads.Distinct().Count());
    }

    [Fact]
    public void Verify_FlippedBit_ReportsOnlyThatPiece()
    {
        Change("a", bytes => bytes[2 * Piece + 17] ^= 4);
        Change("d/c", bytes => bytes[99] ^= 1);
        Assert.Equal([(2, PieceFault.HashMismatch), (7, PieceFault.HashMismatch)], ReadAll());
    }

    [Fact]
    public void Verify_ZeroedPiece_ReportsHole()
    {
        Change("a", bytes => bytes.AsSpan(Piece, 2 * Piece).Clear());
        Assert.Equal([(1, PieceFault.Hole), (2, PieceFault.Hole)], ReadAll());
    }

    [Fact]
    public void Verify_TruncatedFile_ReportsPiecesPastTheEnd()
    {
        Truncate("a", 3 * Piece + 1);
        Truncate("b", Piece);
        Assert.Equal([(3, PieceFault.Truncated), (4, PieceFault.Truncated), (6, PieceFault.Truncated)], ReadAll());
    }

    [Fact]
    public void Verify_GrownFile_Passes()
    {
        File.AppendAllText(_folder.At("b"), "more");
        Assert.Empty(ReadAll());
    }

    [Fact]
    public void Verify_MissingFile_ReportsItsPieces()
    {
        File.Delete(_folder.At("b"));
        Directory.Delete(_folder.At("d"), recursive: true);
        Assert.Equal(
            [(5, PieceFault.Missing), (6, PieceFault.Missing), (7, PieceFault.Missing)], ReadAll());
    }

    [Fact]
    public void Verify_LinkOrFolderInPlaceOfFile_ReportsNotAFile()
    {
        File.Move(_folder.At("b"), _folder.At("aside"));
        File.CreateSymbolicLink(_folder.At("b"), _folder.At("aside"));
        File.Delete(_folder.At("d", "c"));
        Directory.CreateDirectory(_folder.At("d", "c"));
        Assert.Equal(
            [(5, PieceFault.NotAFile), (6, PieceFault.NotAFile), (7, PieceFault.NotAFile)], ReadAll());
    }

    [Fact]
    public void Verify_LinkInOwnersFiles_IsFollowed()
    {
        File.Move(_folder.At("b"), _folder.At("aside"));
        File.CreateSymbolicLink(_folder.At("b"), _folder.At("aside"));
        Assert.Empty(ReadAll(_model with { Donation = null }));
    }

    [Fact]
    public void Verify_ReadError_ReportsUnreadable_AndContinues()
    {
        _reader.Fault = (path, offset) => path.EndsWith("/a", StringComparison.Ordinal) && offset == Piece
            ? new IOException("Input/output error", FaultyReader.InputOutput) : null;
        Assert.Equal([(1, PieceFault.Unreadable)], ReadAll());
    }

    [Fact]
    public void Verify_NoReadPermission_ReportsAccessDenied()
    {
        _reader.Fault = (path, _) => path.EndsWith("/d/c", StringComparison.Ordinal)
            ? new UnauthorizedAccessException("Access to the path is denied.") : null;
        Assert.Equal([(7, PieceFault.AccessDenied)], ReadAll());
    }

    [Fact]
    public void Verify_CorrectOnSecondRead_Passes()
    {
        _reader.CorruptReads = 1;
        Assert.Empty(ReadAll());
        Assert.Equal(ScrubbedModel.Pieces + 1, _reader.Reads.Count);
    }

    [Fact]
    public void Resume_WithCursor_ContinuesAtItsPiece()
    {
        var verifier = SliceVerifier.Resume(_model, 0, new ScrubCursor(_model.Key, 0, 3, 77), _reader, nowMs: 99);
        Assert.Equal((3, 77L), (verifier.Piece, verifier.StartedMs));
        var other = SliceVerifier.Resume(_model, 1, new ScrubCursor(_model.Key, 1, 9, 77), _reader, nowMs: 99);
        Assert.Equal((4, 99L), (other.Piece, other.StartedMs));
    }

    [Fact]
    public void FindAbsent_ChecksOnlyFileSizes()
    {
        Change("a", bytes => bytes[0] ^= 1);
        Truncate("a", 4 * Piece);
        File.Delete(_folder.At("b"));
        var found = FileSizeCheck.FindAbsent(_model, _reader);
        Assert.Equal([1], found.Select(finding => finding.Slice));
        Assert.Equal([4, 5, 6], found[0].Bad.Select(bad => bad.Piece));
        Assert.False(found[0].IsComplete);
        Assert.Empty(_reader.Reads);
    }

    private List<(int, PieceFault)> ReadAll(StoredModel? model = null)
    {
        var found = new List<(int, PieceFault)>();
        foreach (var slice in Enumerable.Range(0, ScrubbedModel.Slices))
        {
            var verifier = SliceVerifier.Resume(model ?? _model, slice, cursor: null, _reader, nowMs: 1);
            while (!verifier.IsDone) verifier.VerifyNextPiece();
            Assert.True(verifier.Finding.IsComplete);
            found.AddRange(verifier.Finding.Bad.Select(bad => (bad.Piece, bad.Fault)));
        }
        return found;
    }

    private void Change(string file, Action<byte[]> change)
    {
        var bytes = File.ReadAllBytes(_folder.At(file));
        change(bytes);
        File.WriteAllBytes(_folder.At(file), bytes);
    }

    private void Truncate(string file, long bytes)
    {
        using var stream = SharedFile.OpenWrite(_folder.At(file));
        stream.SetLength(bytes);
    }
}
