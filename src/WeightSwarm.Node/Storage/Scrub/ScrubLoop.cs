using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Storage.Scrub;

/// <summary>Returns the network's timings; null while they are unknown or scrubbing is not allowed.</summary>
internal delegate Task<Timings?> ScrubTimingsProvider(CancellationToken cancellation);

/// <summary>
/// Periodically re-reads all held data on schedule, one piece at a time, and reports corruption. One piece is read
/// at a time, and volumes take turns. Routine reads have idle priority; urgent ones do not, or a busy machine would
/// keep a withdrawn slice out of service.
/// </summary>
internal sealed partial class ScrubLoop(
    IStoredModelSource held, Func<IScrubReader> readers, ISystemLoadGauge load, ScrubProgressTracker progress,
    DiskReadSpeedTracker speed,
    ScrubStateStore store, DonationLedger ledger, ScrubTimingsProvider getTimings, Clock clock,
    BackgroundFailureHandler failure, ILogger<ScrubLoop> log)
    : BackgroundLoop(failure)
{
    private const long PauseMs = 5_000;

    private readonly IScrubReader _reader = readers();
    private readonly Dictionary<string, VolumeScrubState> _lanes = [];
    private long? _surveyedMs;

    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        using var thread = new DiskReaderThread("scrub", idle: true);
        using var urgent = new DiskReaderThread("scrub-urgent", idle: false);
        try
        {
            while (true)
            {
                var timings = await getTimings(stopping);
                await (timings is null ? WaitAsync(Timings.Drill.PlanMs, stopping)
                    : RunIterationAsync(thread, urgent, timings, stopping));
                progress.Save(force: false);
            }
        }
        finally
        {
            progress.Save(force: true);
        }
    }

    private Task WaitAsync(long ms, CancellationToken stopping) =>
        Task.Delay(TimeSpan.FromMilliseconds(ms), clock.Time, stopping);

    private async Task RunIterationAsync(
        DiskReaderThread thread, DiskReaderThread urgent, Timings timings, CancellationToken stopping)
    {
        var now = clock.Now.MonotonicMs;
        if (_surveyedMs is not { } surveyed || now - surveyed >= timings.PlanMs)
        {
            await SurveyAsync(urgent, timings);
            _surveyedMs = surveyed = clock.Now.MonotonicMs;
        }
        var lane = _lanes.Values.Where(l => TryStartReading(l, timings)).MinBy(l => l.NotBeforeMs);
        var wait = Math.Min(lane?.NotBeforeMs ?? long.MaxValue, surveyed + timings.PlanMs) - clock.Now.MonotonicMs;
        if (wait > 0) await WaitAsync(wait, stopping);
        else if (lane is not null) await ReadNextPieceAsync(lane.DueMs == 0 ? urgent : thread, lane, timings);
    }

    /// <summary>
    /// Refreshes the list of slices to scrub. Missing and truncated files are reported immediately, since that needs no
    /// reads.
    /// </summary>
    private async Task SurveyAsync(DiskReaderThread thread, Timings timings)
    {
        var models = await thread.RunAsync(ListAvailableModels);
        var absent = await thread.RunAsync(
            () => models.SelectMany(m => FileSizeCheck.FindAbsent(m.Model, _reader)).ToList());
        foreach (var finding in absent)
        {
            LogBad(finding.Slice, finding.Bad[0].Detail);
            await held.ReportFindingAsync(finding);
        }
        if (absent.Count > 0) models = await thread.RunAsync(ListAvailableModels);
        RebuildLanes(models, timings);
    }

    private List<(StoredModelSnapshot Model, string Folder, string Volume)> ListAvailableModels()
    {
        var donations = ledger.GetStatus().Where(d => d.State != DonatedFolderState.Away)
            .ToDictionary(d => d.Donation.Id, d => d.Donation.Path);
        var models = new List<(StoredModelSnapshot, string, string)>();
        foreach (var model in held.List())
        {
            var folder = model.Root;
            if (model.Donation is { } id && !donations.TryGetValue(id, out folder)) continue;
            models.Add((model, folder!, LinuxFiles.Stat(folder!, followLinks: true, out _)?.Device.ToString(
                CultureInfo.InvariantCulture) ?? folder!));
        }
        return models;
    }

    private void RebuildLanes(List<(StoredModelSnapshot Model, string Folder, string Volume)> models, Timings timings)
    {
        foreach (var lane in _lanes.Values) lane.Clear();
        var reads = progress.GetReadTimes().ToDictionary(read => (read.Key, read.Slice));
        var suspect = store.GetFaultsSince(clock.Now.UnixMs - ScrubSchedule.GetSuspectPeriodMs(timings.ScrubMs))
            .Select(fault => fault.Folder).ToHashSet(StringComparer.Ordinal);
        foreach (var (model, folder, volume) in models)
        {
            if (!_lanes.TryGetValue(volume, out var lane)) _lanes[volume] = lane = new VolumeScrubState();
            lane.IsSuspect |= suspect.Contains(folder);
            var rereadMs = store.GetRereadMs(model.Donation, model.Key.Model);
            foreach (var slice in model.Held.Slices.Concat(model.Suspect.Slices))
                lane.Add(model, slice, reads.GetValueOrDefault((model.Key, slice)), rereadMs);
        }
        foreach (var (volume, lane) in _lanes.ToList())
            if (!lane.Prune())
                _lanes.Remove(volume);
    }

    /// <summary>
    /// Starts reading the volume's next due slice if no read is in progress. Returns whether there is something to
    /// read.
    /// </summary>
    private bool TryStartReading(VolumeScrubState lane, Timings timings)
    {
        if (lane.Reading is not null) return true;
        var now = clock.Now.UnixMs;
        if (ScrubSchedule.FindFirstDue(lane.Items, timings.ScrubMs, now, lane.IsSuspect) is not var (item, due)
            || due > now)
            return false;
        var cursor = item.ReadMs == 0 ? null : progress.GetCursor(item.Key, item.Slice);
        lane.Reading = SliceVerifier.Resume(lane.Models[(item.Key, item.Slice)], item.Slice, cursor, _reader, now);
        lane.DueMs = due;
        return true;
    }

    private async Task ReadNextPieceAsync(DiskReaderThread thread, VolumeScrubState lane, Timings timings)
    {
        var isLate = ScrubSchedule.IsLate(lane.DueMs, timings.ScrubMs, clock.Now.UnixMs);
        var isUrgent = lane.DueMs == 0;
        if (load.IsBusy && !isLate && !isUrgent)
        {
            lane.NotBeforeMs = clock.Now.MonotonicMs + Math.Min(PauseMs, timings.PlanMs);
            return;
        }
        var reading = lane.Reading!;
        var started = clock.Now;
        var (bytes, bad) = await thread.RunAsync(reading.VerifyNextPiece);
        var ended = clock.Now;
        // Withdrawn slices are not rate-limited; only the pause after each read applies.
        var rate = isUrgent
            ? long.MaxValue : ScrubSchedule.GetRate(lane.Bytes, timings.ScrubMs, isLate || lane.IsSuspect);
        // Round reads up to one millisecond, so that many fast ones cannot exceed a fifth of the disk's time.
        var busy = Math.Max(1, ended.Since(started));
        lane.NotBeforeMs = ended.MonotonicMs + ScrubSchedule.GetPauseMs(bytes, busy, rate);
        speed.Add(reading.Model, bytes, busy);
        if (bad is not null) LogBad(reading.Slice, bad.Detail);
        if (reading.IsDone) await FinishSliceAsync(lane, reading);
        else await ReportProgressAsync(reading, isFirstBadPiece: bad is not null && reading.Finding.Bad.Length == 1);
    }

    private async Task ReportProgressAsync(SliceVerifier reading, bool isFirstBadPiece)
    {
        progress.SetCursor(new ScrubCursor(reading.Model.Key, reading.Slice, reading.Piece, reading.StartedMs));
        // Withdraw the slice immediately. Any further bad pieces are reported when it has been read in full.
        if (isFirstBadPiece) await held.ReportFindingAsync(reading.Finding);
    }

    private async Task FinishSliceAsync(VolumeScrubState lane, SliceVerifier reading)
    {
        lane.Reading = null;
        var finding = reading.Finding;
        progress.RecordFinished(reading.Model.Key, reading.Slice, finding.Bad.IsEmpty ? reading.StartedMs : null);
        if (finding.Bad.IsEmpty && !reading.Model.Suspect.Contains(reading.Slice))
        {
            lane.MarkIntact(reading);
            return;
        }
        await held.ReportFindingAsync(finding);
        _surveyedMs = null;
        // The slice is due again at once, and the shortage needs time to pass.
        if (finding.Bad.Any(bad => bad.Fault == PieceFault.TooManyOpenFiles))
            lane.NotBeforeMs = clock.Now.MonotonicMs + PauseMs;
    }

    [LoggerMessage(2050, LogLevel.Warning, "Slice {Slice}: {What}")]
    private partial void LogBad(int slice, string what);
}
