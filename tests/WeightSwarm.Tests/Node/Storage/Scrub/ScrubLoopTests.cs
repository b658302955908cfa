using Microsoft.Extensions.Logging.Abstractions;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Audits;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Node.State.Store;
using WeightSwarm.Tests.Node.Storage.Donations;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Node.Storage.Scrub;

/// <summary>Runs the real scrub loop over real files in virtual time.</summary>
public sealed class ScrubLoopTests : IDisposable
{
    private const long Second = 1000, Hour = 3600 * Second, Day = 24 * Hour, Start = 1_800_000_000_000;
    private const int BusyMs = 3;

    private static readonly TimeSpan _deadline = TimeSpan.FromMinutes(5);

    private readonly NodeKey _key = NodeKey.Generate();
    private readonly TempFolder _state = new();
    private readonly TempFolder _disk = new();
    private readonly AutoAdvancingTimeProvider _time = new(Start);
    private readonly FakeVolumes _volumes = new();
    private readonly FakeHolder _holder = new();
    private readonly FakeLoad _load = new();
    private readonly List<(string Path, long Offset, long AtMs)> _reads = [];
    private readonly FaultyReader _reader = new(new UncachedDiskReader());
    private TimingProfile _timings = TimingProfile.Real with { PlanMs = 6 * Hour };
    private NodeStore _store;
    private DonationLedger _ledger;

    public ScrubLoopTests()
    {
        _store = NodeStore.Open(_state.Root, _time);
        _ledger = CreateLedger();
        Assert.True(_ledger.Donate(1_000_000, _disk.At("d")).Accepted);
        _reader.Fault = (path, offset) =>
        {
            _reads.Add((Path.GetRelativePath(_disk.Root, path), offset, _time.UnixMs));
            _time.Advance(BusyMs);
            return null;
        };
    }

    public void Dispose()
    {
        _store.Dispose();
        _key.Dispose();
        _state.Dispose();
        _disk.Dispose();
    }

    [Fact]
    [Trait("takes", "medium")]
    public async Task OverAYear_ReadsEveryPieceEvery25To35Days_WithPausesBetweenReads()
    {
        for (var n = 0; n < 12; n++) AddHeldModel($"m{n}");
        await RunAsync(365 * Day);
        var pieces = _reads.GroupBy(read => (read.Path, read.Offset)).ToList();
        Assert.Equal(12 * ScrubbedModel.Pieces, pieces.Count);
        foreach (var piece in pieces)
        {
            var times = piece.Select(read => read.AtMs).ToList();
            Assert.InRange(times[0] - Start, 0, 31 * Day);
            Assert.All(times.Zip(times.Skip(1)), gap => Assert.InRange(gap.Second - gap.First, 25 * Day, 35 * Day));
            Assert.True(times.Count >= 10, $"{piece.Key}: read {times.Count} times");
        }
        Assert.All(_reads.Zip(_reads.Skip(1)), next =>
            Assert.True(next.Second.AtMs - next.First.AtMs >= 5 * BusyMs, $"{next.First} then {next.Second}"));
        Assert.Empty(_holder.Findings);
    }

    [Fact]
    [Trait("takes", "medium")]
    public async Task RoutineReads_StartWithTheNodesRound()
    {
        _timings = TimingProfile.Real with { PlanMs = Hour };
        for (var n = 0; n < 12; n++) AddHeldModel($"m{n}");
        await RunAsync(31 * Day);
        Assert.True(_reads.Count >= 12 * ScrubbedModel.Pieces, $"{_reads.Count} reads");
        Assert.All(_reads, read => Assert.InRange(read.AtMs - GetRoundStartMs(read.AtMs), 0, Hour + 60 * Second));
    }

    [Fact]
    public async Task ClockSetBack_ReadsEverythingOnce()
    {
        AddHeldModel("m");
        _store.Scrubs.Save([(_holder.Models[0].Key, 0, 2 * Start), (_holder.Models[0].Key, 1, 2 * Start)], []);
        await RunAsync(20 * Day);
        Assert.Equal(ScrubbedModel.Pieces, _reads.Count);
        Assert.InRange(_reads[^1].AtMs - Start, 0, Hour);
    }

    [Fact]
    public async Task Reread_RequestedBetweenRuns_StartsImmediately()
    {
        StartJustAfterARun();
        var requestMs = _time.UnixMs + Hour;
        _holder.OnList = () =>
        {
            if (_time.UnixMs >= requestMs) _store.Scrubs.RequestReread(null, _holder.Models[0].Key.Model, Day);
        };
        await RunAsync(2 * Hour);
        Assert.Equal(ScrubbedModel.Pieces, _reads.Count);
        Assert.InRange(_reads[^1].AtMs - requestMs, 0, 3 * _timings.PlanMs);
    }

    [Fact]
    public async Task BetweenRuns_FewFilesAreCheckedEveryMinute_AndTheDatabaseIsLeftAlone()
    {
        StartJustAfterARun();
        var closeMs = _time.UnixMs + _timings.PlanMs;
        // Any use of a closed store stops the loop.
        _holder.OnList = () =>
        {
            if (_time.UnixMs >= closeMs) _store.Dispose();
        };
        await RunAsync(Hour);
        Assert.InRange(_reader.Stats, 60 * ScrubbedModel.Files.Length, 61 * ScrubbedModel.Files.Length);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task ManyFiles_AreSampled_AndAllCheckedOnceADayOrWhenReloaded(bool reloads)
    {
        StartWithManyFiles();
        _timings = TimingProfile.Real with { PlanMs = Hour };
        var surveys = 0;
        _holder.OnList = () =>
        {
            if (++surveys != 5 || !reloads) return;
            var model = _holder.Models[0];
            _holder.Models[0] = model with { Files = ModelDiskLayout.CreateWhole(model.Content.Metainfo) };
        };
        await RunAsync(30 * Hour);
        var checkedModels = 2 * _holder.Models.Count + (reloads ? 1 : 0);
        Assert.Equal(
            checkedModels * ScrubbedModel.Files.Length + (surveys - 2) * FileSizeCheck.MaxFrequentFiles, _reader.Stats);
    }

    [Fact]
    public async Task ManyFiles_ThatVanishBetweenRuns_AreAllReportedByTheNextCheck()
    {
        StartWithManyFiles();
        var surveys = 0;
        _holder.OnList = () =>
        {
            if (++surveys == 2) Directory.Delete(_disk.At("m"), recursive: true);
        };
        _holder.OnFinding = finding => _holder.Models.RemoveAll(model => model.Key == finding.Key);
        var slices = _holder.Models.Sum(model => model.Held.Count);
        await RunAsync(_timings.PlanMs * 3 / 2);
        Assert.Equal(slices, _holder.Findings.Count);
        Assert.All(_holder.Findings, finding => Assert.Equal(4, finding.Bad.Length));
    }

    [Fact]
    public async Task Restart_ResumesAtNextPiece()
    {
        AddHeldModel("m");
        _store.Scrubs.Save([(_holder.Models[0].Key, 1, Start)], [new ScrubCursor(_holder.Models[0].Key, 0, 2, Start)]);
        Restart();
        _time.StopWhen = () => _reads.Count == 2;
        await RunAsync(31 * Day);
        Assert.Equal([2 * ScrubbedModel.Piece, 3 * ScrubbedModel.Piece], _reads.Select(read => (int)read.Offset));
        Assert.Equal(Start, _store.Scrubs.ListReadTimes()[0].ReadMs);
    }

    [Fact]
    public async Task StoppedMidSlice_ResumesThereInNextRun()
    {
        AddHeldModel("m");
        _time.StopWhen = () => _reads.Count == 2;
        await RunAsync(31 * Day);
        _time.StopWhen = () => _reads.Count == 4;
        var cursor = Assert.Single(_store.Scrubs.ListCursors());
        Restart();
        await RunAsync(31 * Day);
        // Two pieces before the restart and two after: none is read twice or skipped.
        Assert.Equal(4, _reads.Select(read => (read.Path, read.Offset)).Distinct().Count());
        Assert.Equal(cursor.StartedMs, _store.Scrubs.ListReadTimes().Single(r => r.Slice == cursor.Slice).ReadMs);
    }

    [Fact]
    public async Task UnderLoad_NothingIsRead_UntilOverdue()
    {
        AddHeldModel("m");
        _load.IsBusy = true;
        var items = _store.Scrubs.ListReadTimes()
            .Select(r => new SliceToScrub(r.Key, r.Slice, ScrubbedModel.Piece, r.VerifiedMs, r.ReadMs)).ToList();
        var due = items.Min(item => ScrubSchedule.GetDueMs(item, _timings.ScrubMs, Start, suspect: false));
        _time.StopWhen = () => _reads.Count > 0;
        await RunAsync(34 * Day);
        Assert.InRange(_reads[0].AtMs - due, 30 * Hour, 37 * Hour);
    }

    [Fact]
    public async Task BadPiece_IsReportedImmediately_AndAgainAtEndOfSlice()
    {
        AddHeldModel("m");
        FlipBit(_disk.At("m", "a"), ScrubbedModel.Piece);
        FlipBit(_disk.At("m", "a"), 3 * ScrubbedModel.Piece);
        await RunAsync(31 * Day);
        Assert.Equal(
            [(0, "1", false), (0, "1 3", true)],
            _holder.Findings.Select(f => (f.Slice, string.Join(' ', f.Bad.Select(b => b.Piece)), f.IsComplete)));
        // The bad piece is re-read once to confirm it, and reported before anything else is read.
        Assert.Equal(3, _holder.ReadsBefore[0]);
        Assert.Null(_store.Scrubs.ListReadTimes()[0].ReadMs);
    }

    [Fact]
    public async Task DamageDuringTheRead_IsAlsoFoundInThePiecesThatHadPassed()
    {
        AddHeldModel("m");
        var (count, isDamaged) = (_reader.Fault, false);
        _reader.Fault = (path, offset) =>
        {
            if (offset != 2 * ScrubbedModel.Piece || isDamaged) return count(path, offset);
            isDamaged = true;
            FlipBit(_disk.At("m", "a"), 0);
            FlipBit(_disk.At("m", "a"), 3 * ScrubbedModel.Piece);
            return count(path, offset);
        };
        await RunAsync(31 * Day);
        Assert.Equal([0, 3], _holder.Findings.First(finding => finding.IsComplete).Bad.Select(bad => bad.Piece));
    }

    [Fact]
    public async Task ReadError_IsReported()
    {
        AddHeldModel("m");
        var count = _reader.Fault;
        _reader.Fault = (path, offset) => count(path, offset)
            ?? (offset == 2 * ScrubbedModel.Piece ? new IOException("EIO", FaultyReader.InputOutput) : null);
        await RunAsync(31 * Day);
        Assert.Equal([PieceFault.Unreadable], _holder.Findings[0].Bad.Select(b => b.Fault));
        Assert.True(_holder.Findings[^1].IsComplete);
    }

    [Fact]
    public async Task SuspectSlice_IsReadAndReportedImmediately_EvenUnderLoad()
    {
        AddHeldModel("m");
        _load.IsBusy = true;
        _holder.Models[0] = _holder.Models[0] with { Held = SliceSet.Create([1]), Suspect = SliceSet.Create([0]) };
        _holder.OnFinding = finding => _holder.Models[0] = _holder.Models[0] with { Suspect = SliceSet.Empty };
        await RunAsync(Hour);
        Assert.Equal(4, _reads.Count);
        Assert.True(Assert.Single(_holder.Findings) is { Slice: 0, IsComplete: true, Bad.IsEmpty: true });
    }

    [Fact]
    public async Task MissingFile_IsReportedWithoutReading_UnlessVolumeIsUnavailable()
    {
        AddHeldModel("m", _ledger.GetStatus()[0].Donation.Id);
        File.Delete(_disk.At("m", "b"));
        Directory.Move(_disk.At("d"), _disk.At("away"));
        await RunAsync(7 * Hour);
        Assert.Empty(_holder.Findings);
        Directory.Move(_disk.At("away"), _disk.At("d"));
        await RunAsync(7 * Hour);
        Assert.Equal([5, 6], _holder.Findings[0].Bad.Select(bad => bad.Piece));
        Assert.False(_holder.Findings[0].IsComplete);
    }

    private long GetRoundStartMs(long unixMs) => AuditTimeWindows.GetRoundStartMs(_key.Id, unixMs, _timings);

    /// <summary>Switches to production timings and adds a model that has just been scrubbed.</summary>
    private void StartJustAfterARun()
    {
        _timings = TimingProfile.Real;
        _time.Advance(GetRoundStartMs(Start) + Day + Hour - Start);
        AddHeldModel("m");
        _store.Scrubs.Save([(_holder.Models[0].Key, 0, _time.UnixMs), (_holder.Models[0].Key, 1, _time.UnixMs)], []);
    }

    /// <summary>Adds models, all served from one folder, until there are too many files to check each time.</summary>
    private void StartWithManyFiles()
    {
        StartJustAfterARun();
        var (model, second) = (_holder.Models[0], SliceSet.Create([1]));
        for (var n = 0; n < FileSizeCheck.MaxFrequentFiles / ScrubbedModel.Files.Length; n++)
        {
            _holder.Models.Add(model with { Key = model.Key with { Folder = _disk.At($"m{n}") }, Held = second });
            _store.Models.Add(_holder.Models[^1].Key, null, []);
            _store.Models.MarkSliceVerified(_holder.Models[^1].Key, 1);
        }
        _store.Scrubs.Save([.. _holder.Models.Select(m => (m.Key, 1, _time.UnixMs))], []);
    }

    private DonationLedger CreateLedger() =>
        new(_store.Donations, NodeId.FromPublicKey("self"u8), _state.Root, _volumes, _time);

    private void AddHeldModel(string folder, Guid? donation = null)
    {
        ScrubbedModel.Write(_disk.At(folder));
        var model = ScrubbedModel.CreateHeld(_disk.At(folder), donation);
        _store.Models.Add(model.Key, donation, []);
        for (var slice = 0; slice < ScrubbedModel.Slices; slice++) _store.Models.MarkSliceVerified(model.Key, slice);
        _holder.Models.Add(model);
        _holder.Reads = () => _reads.Count;
    }

    private static void FlipBit(string path, long at)
    {
        using var file = SharedFile.OpenWrite(path);
        file.Position = at;
        var original = file.ReadByte();
        file.Position = at;
        file.WriteByte((byte)(original ^ 1));
    }

    private void Restart()
    {
        _store.Dispose();
        _store = NodeStore.Open(_state.Root, _time);
        _ledger = CreateLedger();
    }

    private async Task RunAsync(long ms)
    {
        using var loop = new ScrubLoop(
            _holder, () => _reader, _load, new ScrubProgressTracker(_store.Scrubs, _time), new DiskReadSpeedTracker(),
            _key, _store.Scrubs, _ledger,
            _ => Task.FromResult<TimingProfile?>(_timings), new Clock(_time), NullLogger<ScrubLoop>.Instance);
        string? failure = null;
        loop.Failed += (_, error) => failure = error.ToString();
        await loop.StartAsync(CancellationToken.None);
        await Eventually.Ends(_time.RunAsync(ms), _deadline, () => $"{_reads.Count} reads; {failure}");
        await loop.StopAsync(CancellationToken.None);
        Assert.Null(failure);
    }

    private sealed class FakeHolder : IStoredModelSource
    {
        public List<StoredModel> Models { get; } = [];
        public List<SliceVerificationResult> Findings { get; } = [];
        public List<int> ReadsBefore { get; } = [];
        public Func<int> Reads { get; set; } = () => 0;
        public Action<SliceVerificationResult>? OnFinding { get; set; }
        public Action? OnList { get; set; }

        public IReadOnlyList<StoredModel> List()
        {
            OnList?.Invoke();
            return [.. Models];
        }

        public Task ReportFindingAsync(SliceVerificationResult finding)
        {
            Findings.Add(finding);
            ReadsBefore.Add(Reads());
            if (OnFinding is not null) OnFinding(finding);
            else Withdraw(finding);
            return Task.CompletedTask;
        }

        private void Withdraw(SliceVerificationResult finding)
        {
            var at = Models.FindIndex(model => model.Key == finding.Key);
            Models[at] = Models[at] with
            {
                Held = Models[at].Held.Without(finding.Slice),
                Suspect = finding.IsComplete ? SliceSet.Empty : SliceSet.Create([finding.Slice]),
            };
        }
    }

    private sealed class FakeLoad : ISystemLoadGauge
    {
        public bool IsBusy { get; set; }
    }
}
