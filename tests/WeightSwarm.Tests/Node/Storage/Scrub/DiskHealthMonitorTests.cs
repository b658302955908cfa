using Microsoft.Extensions.Logging.Abstractions;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Node.State.Store;
using WeightSwarm.Tests.Node.Storage.Donations;

namespace WeightSwarm.Tests.Node.Storage.Scrub;

public sealed class DiskHealthMonitorTests : IDisposable
{
    private const long Day = 86_400_000, Giga = 1_000_000_000;

    private readonly TempFolder _folder = new();
    private readonly TempFolder _disk = new();
    private readonly TempFolder _other = new();
    private readonly ManualTime _time = new(1_800_000_000_000);
    private readonly FakeVolumes _volumes = new();
    private readonly NodeStore _store;
    private readonly DonationLedger _ledger;
    private readonly DiskHealthMonitor _monitor;
    private readonly StoredModel _model;

    public DiskHealthMonitorTests()
    {
        _store = NodeStore.Open(_folder.Root, _time);
        _volumes.Add(_disk.Root, device: 1, total: 100 * Giga, free: 50 * Giga);
        _volumes.Add(_other.Root, device: 2, total: 100 * Giga, free: 50 * Giga);
        _ledger = CreateLedger();
        _monitor = new DiskHealthMonitor(
            _store.Scrubs, _ledger, new Clock(_time), NullLogger<DiskHealthMonitor>.Instance);
        var donation = Donate(_disk.At("a"));
        Donate(_disk.At("b"));
        Donate(_other.At("c"));
        _model = ScrubbedModel.CreateHeld(Path.Combine(donation.Path, "models", "m", "n"), donation.Id);
    }

    public void Dispose()
    {
        _store.Dispose();
        _folder.Dispose();
        _disk.Dispose();
        _other.Dispose();
    }

    [Fact]
    public void ThreeBadPieces_WithinADay_DrainOnlyThatVolumesDonations()
    {
        Assert.False(RecordBadPieces(PieceFault.HashMismatch, 0));
        _time.UnixMs += Day / 3;
        Assert.False(RecordBadPieces(PieceFault.HashMismatch, 1));
        _time.UnixMs += Day / 3;
        Assert.Equal("present present present", FormatStates(_ledger));
        Assert.True(RecordBadPieces(PieceFault.HashMismatch, 5));
        Assert.Equal("draining draining present", FormatStates(_ledger));
        Assert.Equal("draining draining present", FormatStates(CreateLedger()));
        Assert.Contains("3 bad pieces within a day", _ledger.GetStatus()[1].Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void ThreeBadPieces_OverTwoDays_DrainNothing()
    {
        for (var piece = 0; piece < 3; piece++)
        {
            Assert.False(RecordBadPieces(PieceFault.HashMismatch, piece));
            _time.UnixMs += Day * 2 / 3;
        }
        Assert.Equal("present present present", FormatStates(_ledger));
    }

    [Fact]
    public void ReadError_DrainsImmediately()
    {
        Assert.True(RecordBadPieces(PieceFault.Unreadable, 3));
        Assert.Equal("draining draining present", FormatStates(_ledger));
        Assert.Contains("cannot be read", _ledger.GetStatus()[0].Reason, StringComparison.Ordinal);
        Assert.Null(_ledger.Choose(Giga / 2, [_model.Donation!.Value]) is { } d && d.Path == _disk.At("a") ? d : null);
        Assert.Null(_ledger.TryReserve(_model.Donation!.Value, 1));
    }

    [Fact]
    public void MissingTruncatedOrSparseFiles_DoNotCountAgainstDisk()
    {
        RecordBadPieces(PieceFault.Missing, 0, 1, 2, 3);
        RecordBadPieces(PieceFault.Truncated, 0, 1, 2, 3);
        RecordBadPieces(PieceFault.Hole, 0, 1, 2, 3);
        RecordBadPieces(PieceFault.NotAFile, 0, 1, 2, 3);
        Assert.Equal("present present present", FormatStates(_ledger));
        Assert.Equal(4, _store.Scrubs.GetFaultsSince(0).Count);
    }

    [Fact]
    public void FileWithAllPiecesBad_CountsOnce_AcrossSlices()
    {
        for (var slice = 0; slice < 4; slice++)
        {
            // The first bad piece is reported immediately, and all of them at the end of the slice.
            Assert.False(RecordBadPieces(isComplete: false, PieceFault.HashMismatch, 0));
            Assert.False(RecordBadPieces(isComplete: true, PieceFault.HashMismatch, 0, 1, 2, 3));
        }
        Assert.Equal(1, _store.Scrubs.GetFaultsSince(0).Sum(fault => fault.BadPieces));
        Assert.Equal("present present present", FormatStates(_ledger));
    }

    /// <summary>Pieces 0 to 3 of the file are in the first slice, and piece 4 is in the second.</summary>
    [Theory]
    [InlineData(new[] { 0, 1, 2, 3 }, new[] { 4 })]
    [InlineData(new[] { 4 }, new[] { 0, 1, 2, 3 })]
    public void ReplacedFile_CountsOnce_WhicheverSliceIsReadFirst(int[] first, int[] second)
    {
        RecordBadPieces(PieceFault.HashMismatch, first);
        RecordBadPieces(PieceFault.HashMismatch, second);
        Assert.Equal(1, _store.Scrubs.GetFaultsSince(0).Sum(fault => fault.BadPieces));
    }

    [Fact]
    public void TwoReplacedFiles_InOneSlice_AreBothRecognisedLater()
    {
        RecordBadPieces(PieceFault.HashMismatch, 4, 5, 6);
        Assert.False(RecordBadPieces(PieceFault.HashMismatch, 5, 6));
        Assert.False(RecordBadPieces(PieceFault.HashMismatch, 0, 1, 2, 3));
        Assert.Equal(2, _store.Scrubs.GetFaultsSince(0).Sum(fault => fault.BadPieces));
    }

    [Fact]
    public void ThreeBadPieces_InPartlyIntactFile_CountSeparately()
    {
        Assert.False(RecordBadPieces(isComplete: false, PieceFault.HashMismatch, 0));
        Assert.True(RecordBadPieces(isComplete: true, PieceFault.HashMismatch, 0, 1, 3));
        Assert.Equal("draining draining present", FormatStates(_ledger));
    }

    [Fact]
    public void ReadError_DrainsBeforeSliceIsFullyRead()
    {
        Assert.True(RecordBadPieces(isComplete: false, PieceFault.Unreadable, 0));
        Assert.Equal("draining draining present", FormatStates(_ledger));
    }

    [Fact]
    public void InPlaceFault_IsRecorded_AndNothingIsDrained()
    {
        var inPlace = ScrubbedModel.CreateHeld(_other.At("owner"));
        Assert.False(
            _monitor.RecordFinding(inPlace, CreateFinding(true, PieceFault.Unreadable, 0), TimingProfile.Real));
        Assert.Equal(_other.At("owner"), Assert.Single(_store.Scrubs.GetFaultsSince(0)).Folder);
        Assert.Equal("present present present", FormatStates(_ledger));
    }

    [Fact]
    public void DonatingAgain_EndsDrain()
    {
        RecordBadPieces(PieceFault.Unreadable, 3);
        var donatedBefore = _ledger.DonatedBytes;
        Assert.True(_ledger.Donate(Giga, _disk.At("a")).Accepted);
        Assert.Equal("present draining present", FormatStates(_ledger));
        Assert.Equal(donatedBefore + Giga, _ledger.DonatedBytes);
    }

    private DonationLedger CreateLedger() =>
        new(_store.Donations, NodeId.FromPublicKey("self"u8), _folder.Root, _volumes, _time);

    private Donation Donate(string path)
    {
        var result = _ledger.Donate(Giga, path);
        Assert.True(result.Accepted, result.Message);
        _time.UnixMs++;
        return result.Donation!;
    }

    private static string FormatStates(DonationLedger ledger) =>
        string.Join(' ', ledger.GetStatus().Select(d => d.State.ToString().ToLowerInvariant()));

    private bool RecordBadPieces(PieceFault fault, params int[] pieces) =>
        RecordBadPieces(isComplete: true, fault, pieces);

    private bool RecordBadPieces(bool isComplete, PieceFault fault, params int[] pieces)
    {
        _ledger.GetStatus();
        return _monitor.RecordFinding(_model, CreateFinding(isComplete, fault, pieces), TimingProfile.Real);
    }

    private SliceVerificationResult CreateFinding(bool isComplete, PieceFault fault, params int[] pieces) =>
        new(_model.Key, 0, [.. pieces.Select(piece => CreateBadPiece(fault, piece))], isComplete);

    private BadPiece CreateBadPiece(PieceFault fault, int piece)
    {
        var path = piece < 5 ? "a" : "b";
        return new BadPiece(piece, fault, path, $"{Path.Combine(_model.Root, path)} is bad");
    }
}
