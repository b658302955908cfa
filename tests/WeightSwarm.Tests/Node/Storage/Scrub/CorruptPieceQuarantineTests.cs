using Microsoft.Extensions.Logging.Abstractions;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Tests.Node.State.Store;
using WeightSwarm.Tests.Node.Storage.Donations;

namespace WeightSwarm.Tests.Node.Storage.Scrub;

public sealed class CorruptPieceQuarantineTests : IDisposable
{
    private const int Piece = ScrubbedModel.Piece;

    private readonly TempFolder _state = new();
    private readonly TempFolder _disk = new();
    private readonly ManualTime _time = new(1_800_000_000_000);
    private readonly NodeStore _store;
    private readonly DonationLedger _ledger;
    private readonly CorruptPieceQuarantine _quarantine;
    private readonly StoredModel _model;
    private readonly string _folder;

    public CorruptPieceQuarantineTests()
    {
        _store = NodeStore.Open(_state.Root, _time);
        _ledger = new DonationLedger(
            _store.Donations, NodeId.FromPublicKey("self"u8), _state.Root, new FakeVolumes(), _time);
        var donation = _ledger.Donate(3 * 10 * Piece, _disk.At("d")).Donation!;
        _quarantine = new CorruptPieceQuarantine(_ledger, _time, NullLogger<CorruptPieceQuarantine>.Instance);
        _model = ScrubbedModel.CreateHeld(_disk.At("d", "models", "m", "n"), donation.Id);
        _folder = DonationStructure.GetQuarantineFolder(donation.Path);
        ScrubbedModel.Write(_model.Root);
    }

    public void Dispose()
    {
        _store.Dispose();
        _state.Dispose();
        _disk.Dispose();
    }

    [Fact]
    public void Add_BadPiece_KeepsAndCountsItsBytes()
    {
        var used = _ledger.GetStatus()[0].UsedBytes;
        QuarantinePiece(PieceFault.HashMismatch, 2, "a");
        var quarantined = Assert.Single(ListQuarantined());
        Assert.Equal(ScrubbedModel.Files[0].Content[(2 * Piece)..(3 * Piece)], File.ReadAllBytes(quarantined));
        Assert.Equal(used + Piece, _ledger.GetStatus()[0].UsedBytes);
    }

    [Fact]
    public void Add_LastPieceOfFile_KeepsItsActualLength()
    {
        QuarantinePiece(PieceFault.HashMismatch, 6, "b");
        Assert.Equal(Piece / 2, new System.IO.FileInfo(Assert.Single(ListQuarantined())).Length);
    }

    [Fact]
    public void Add_PieceWithoutData_KeepsNothing()
    {
        File.Delete(Path.Combine(_model.Root, "b"));
        QuarantinePiece(PieceFault.Missing, 5, "b");
        QuarantinePiece(PieceFault.HashMismatch, 5, "b");
        QuarantinePiece(PieceFault.Unreadable, 1, "a");
        QuarantinePiece(PieceFault.Hole, 1, "a");
        Assert.Empty(ListQuarantined());
    }

    [Fact]
    public void Add_SymbolicLink_MovesLinkButNotTarget()
    {
        var path = Path.Combine(_model.Root, "b");
        File.Move(path, _disk.At("somebodys"));
        File.CreateSymbolicLink(path, _disk.At("somebodys"));
        QuarantinePiece(PieceFault.NotAFile, 5, "b");
        QuarantinePiece(PieceFault.NotAFile, 6, "b");
        Assert.False(Path.Exists(path));
        Assert.Equal(_disk.At("somebodys"), new System.IO.FileInfo(Assert.Single(ListQuarantined())).LinkTarget);
        Assert.True(File.Exists(_disk.At("somebodys")));
    }

    [Fact]
    public void Add_OverATenthOfQuota_EvictsOldest()
    {
        var used = _ledger.GetStatus()[0].UsedBytes;
        for (var piece = 0; piece < 5; piece++)
        {
            QuarantinePiece(PieceFault.HashMismatch, piece, "a");
            _time.UnixMs++;
        }
        Assert.Equal(["0000002", "0000003", "0000004"], ListQuarantined().Select(path => path[^7..]));
        Assert.Equal(used + 3 * Piece, _ledger.GetStatus()[0].UsedBytes);
    }

    [Fact]
    public void Add_InPlaceModel_TouchesNothing()
    {
        _quarantine.Add(_model with { Donation = null }, [new BadPiece(1, PieceFault.NotAFile, "a", "bad piece")]);
        Assert.Empty(ListQuarantined());
        Assert.True(File.Exists(Path.Combine(_model.Root, "a")));
    }

    private void QuarantinePiece(PieceFault fault, int piece, string path) =>
        _quarantine.Add(_model, [new BadPiece(piece, fault, path, "bad piece")]);

    private List<string> ListQuarantined() => Directory.Exists(_folder)
        ? [.. Directory.EnumerateFileSystemEntries(_folder).Order(StringComparer.Ordinal)]
        : [];
}
