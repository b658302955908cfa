using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Audits;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Storage.Scrub;

/// <summary>Returns the network's timing profile, which has the scrub period. Null suspends scrubbing.</summary>
internal delegate Task<TimingProfile?> ScrubTimingsProvider(CancellationToken cancellation);

/// <summary>
/// Re-reads all stored data on schedule and reports corruption. Due slices are read in one daily run, timed to coincide
/// with peers' audits of this node. One piece is read at a time, round-robin across volumes. Routine reads have idle
/// I/O priority. Urgent ones do not, because a suspect slice is not served until it has been read.
/// </summary>
internal sealed partial class ScrubLoop(
    IStoredModelSource source, Func<IScrubReader> readers, ISystemLoadGauge load, ScrubProgressTracker progress,
    DiskReadSpeedTracker speed, NodeKey key, ScrubStateStore store, DonationLedger ledger,
    ScrubTimingsProvider getTimings, Clock clock, ILogger<ScrubLoop> log)
    : BackgroundLoop
{
    private const long PauseMs = 5_000;

    private readonly Dictionary<string, VolumeScrubState> _lanes = [];
    private readonly Dictionary<string, string> _volumes = [];
    private Dictionary<LocalModelKey, StoredModel> _surveyed = [];
    private long? _surveyedMs, _runMs;
    private long _urgentRequests;
    private IScrubReader _reader = readers();
    private List<(StoredModel Model, StoredModelFile File)>? _sample;

    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        while (true)
        {
            using var thread = new DiskReaderThread("scrub", idle: true);
            using var urgent = new DiskReaderThread("scrub-urgent", idle: false);
            try
            {
                while (true)
                {
                    if (await getTimings(stopping) is { } timings)
                        await RunIterationAsync(thread, urgent, timings, stopping);
                    else await WaitAsync(TimingProfile.Drill.PlanMs, stopping);
                    progress.Save(force: false);
                }
            }
            catch (VolumeNotRespondingException)
            {
                // The blocked read keeps its thread and its buffer. The other volumes go on with new ones.
                _reader = readers();
            }
            finally
            {
                (_surveyedMs, _sample) = (null, null);
                _lanes.Clear();
                progress.Save(force: true);
            }
        }
    }

    private Task WaitAsync(long ms, CancellationToken stopping) =>
        Task.Delay(TimeSpan.FromMilliseconds(ms), clock.Time, stopping);

    private async Task RunIterationAsync(
        DiskReaderThread thread, DiskReaderThread urgent, TimingProfile timings, CancellationToken stopping)
    {
        var now = clock.Now.MonotonicMs;
        if (_surveyedMs is not { } surveyed || now - surveyed >= timings.PlanMs)
        {
            await SurveyAsync(urgent, timings);
            _surveyedMs = surveyed = clock.Now.MonotonicMs;
        }
        var lane = _lanes.Values.Where(TryStartReading).MinBy(l => l.NotBeforeMs);
        var wait = Math.Min(lane?.NotBeforeMs ?? long.MaxValue, surveyed + timings.PlanMs) - clock.Now.MonotonicMs;
        if (wait > 0) await WaitAsync(wait, stopping);
        else if (lane is not null) await ReadNextPieceAsync(lane.DueMs == 0 ? urgent : thread, lane, timings);
    }

    /// <summary>
    /// Reports missing and truncated files, and refreshes the scrub queues. Checks the size of every file once a day,
    /// or when a file in the regular sample is missing. While no volume is being scrubbed, the queues are rebuilt only
    /// for the daily run, a change in the stored slices or a requested re-read.
    /// </summary>
    private async Task SurveyAsync(DiskReaderThread thread, TimingProfile timings)
    {
        var runMs = AuditTimeWindows.GetRoundStartMs(key.Id, clock.Now.UnixMs, timings);
        var (isNewRun, requests) = (runMs != _runMs, store.UrgentRequests);
        var models = await thread.RunAsync(ListAvailableModels);
        var hasChanged = models.Count != _surveyed.Count || !models.All(m => IsUnchanged(m.Model));
        if (hasChanged || _sample is null) _sample = FileSizeCheck.SelectSample(models.Select(m => m.Model));
        var (checksAll, reader) = (isNewRun, _reader);
        foreach (var files in _sample.GroupBy(s => s.Model.Disk).TakeWhile(_ => !checksAll))
            checksAll = await thread.RunAsync(
                files.Key, () => files.Any(s => FileSizeCheck.IsAbsent(s.Model, s.File, reader)));
        var hasAbsent = await ReportAbsentAsync(
            thread, [.. models.Select(m => m.Model).Where(model => checksAll || IsNew(model))]);
        if (!isNewRun && !hasChanged && !hasAbsent && requests == _urgentRequests && _surveyedMs is not null
            && _lanes.Count == 0) return;
        if (hasAbsent) (models, _sample) = (await thread.RunAsync(ListAvailableModels), null);
        if (isNewRun) _volumes.Clear();
        (_runMs, _urgentRequests) = (runMs, requests);
        _surveyed = models.ToDictionary(m => m.Model.Key, m => m.Model);
        foreach (var (model, folder) in models.Where(m => !_volumes.ContainsKey(m.Folder)))
            _volumes[folder] = await thread.RunAsync(model.Disk, () => GetVolume(folder));
        RebuildLanes(models.ConvertAll(m => (m.Model, m.Folder, _volumes[m.Folder])), runMs, timings);
    }

    /// <summary>
    /// Whether a model's files were opened or reopened since the scrubber last listed them. Each opening creates a new
    /// file layout object, so the references are compared.
    /// </summary>
    private bool IsNew(StoredModel model) =>
        !ReferenceEquals(_surveyed.GetValueOrDefault(model.Key)?.Files, model.Files);

    private bool IsUnchanged(StoredModel model) => !IsNew(model) && _surveyed[model.Key] is var before
        && before.Held.Equals(model.Held) && before.Suspect.Equals(model.Suspect) && before.Repairs == model.Repairs;

    private async Task<bool> ReportAbsentAsync(DiskReaderThread thread, List<StoredModel> models)
    {
        var (absent, reader) = (new List<SliceVerificationResult>(), _reader);
        foreach (var model in models)
            absent.AddRange(await thread.RunAsync(model.Disk, () => FileSizeCheck.FindAbsent(model, reader)));
        foreach (var finding in absent)
        {
            LogBad(finding.Slice, finding.Bad[0].Detail);
            await source.ReportFindingAsync(finding);
        }
        return absent.Count > 0;
    }

    private List<(StoredModel Model, string Folder)> ListAvailableModels()
    {
        var donations = ledger.GetStatus().Where(d => d.State != DonationState.Away)
            .ToDictionary(d => d.Donation.Id, d => d.Donation.Path);
        var models = new List<(StoredModel, string)>();
        foreach (var model in source.List().Where(model => !model.Disk.IsHung))
        {
            var folder = model.Root;
            if (model.Donation is not { } id || donations.TryGetValue(id, out folder)) models.Add((model, folder));
        }
        return models;
    }

    /// <summary>Identifies a folder's volume. Cached until the next daily run, so as not to wake idle disks.</summary>
    private static string GetVolume(string folder) =>
        DiskFiles.Stat(folder, followLinks: true, out _)?.Device.ToString(CultureInfo.InvariantCulture)
        ?? folder;

    private void RebuildLanes(
        List<(StoredModel Model, string Folder, string Volume)> models, long runMs, TimingProfile timings)
    {
        foreach (var lane in _lanes.Values) lane.StartListing();
        var reads = progress.GetReadTimes().ToDictionary(read => (read.Key, read.Slice));
        var now = clock.Now.UnixMs;
        var suspect = store.GetFaultsSince(now - ScrubSchedule.GetSuspectPeriodMs(timings.ScrubMs))
            .Select(fault => fault.Folder).ToHashSet(StringComparer.Ordinal);
        foreach (var (_, folder, volume) in models)
        {
            if (!_lanes.TryGetValue(volume, out var lane)) _lanes[volume] = lane = new VolumeScrubState();
            lane.IsSuspect |= suspect.Contains(folder);
        }
        foreach (var (model, _, volume) in models)
        {
            var lane = _lanes[volume];
            foreach (var item in ListItems(model, reads))
                lane.Add(model, item, ScrubSchedule.GetDueMsIfReady(item, timings.ScrubMs, runMs, now, lane.IsSuspect));
        }
        foreach (var (volume, lane) in _lanes.ToList())
        {
            lane.EndListing();
            if (lane.IsIdle) _lanes.Remove(volume);
        }
    }

    /// <summary>
    /// Lists a model's local slices for scrubbing. A slice is marked urgent if it may be corrupt, or if a re-read was
    /// requested since it was last read.
    /// </summary>
    private IEnumerable<SliceToScrub> ListItems(
        StoredModel model, Dictionary<(LocalModelKey, int), SliceScrubTime> reads)
    {
        var rereadMs = store.GetRereadMs(model.Donation, model.Key.Model);
        foreach (var slice in model.Held.Slices.Concat(model.Suspect.Slices))
        {
            var read = reads.GetValueOrDefault((model.Key, slice));
            var item = new SliceToScrub(
                model.Key, slice, model.Content.Entry.GetSliceBytes(slice), read?.VerifiedMs ?? 0, read?.ReadMs);
            yield return model.Suspect.Contains(slice) || item.LastMs < rereadMs ? item with { ReadMs = 0 } : item;
        }
    }

    /// <summary>
    /// Ensures that a volume has a slice being read, starting the next due one; false if none is due.
    /// </summary>
    private bool TryStartReading(VolumeScrubState lane)
    {
        if (lane.Reading is not null) return true;
        if (lane.TakeNext() is not var (model, item, due)) return false;
        var cursor = item.ReadMs == 0 ? null : progress.GetCursor(item.Key, item.Slice);
        lane.Reading = SliceVerifier.Resume(model, item.Slice, cursor, _reader, clock.Now.UnixMs);
        lane.DueMs = due;
        return true;
    }

    private async Task ReadNextPieceAsync(DiskReaderThread thread, VolumeScrubState lane, TimingProfile timings)
    {
        var isLate = ScrubSchedule.IsLate(lane.DueMs, timings.ScrubMs, clock.Now.UnixMs);
        var isUrgent = lane.DueMs == 0;
        if (load.IsBusy && !isLate && !isUrgent)
        {
            lane.NotBeforeMs = clock.Now.MonotonicMs + Math.Min(PauseMs, timings.PlanMs);
            return;
        }
        var verifier = lane.Reading!;
        var started = clock.Now;
        var (bytes, bad) = await thread.RunAsync(verifier.Model.Disk, verifier.VerifyNextPiece);
        var ended = clock.Now;
        var rate = lane.IsSuspect && !isUrgent
            ? ScrubSchedule.GetSuspectRate(lane.Bytes, timings.ScrubMs) : long.MaxValue;
        // Round reads up to one millisecond, so that many fast ones cannot exceed a fifth of the disk's time.
        var busy = Math.Max(1, ended.Since(started));
        lane.NotBeforeMs = ended.MonotonicMs + ScrubSchedule.GetPauseMs(bytes, busy, rate);
        speed.Add(verifier.Model, bytes, busy);
        if (bad is not null) LogBad(verifier.Slice, bad.Detail);
        // The read of a suspect slice began at its start, after the damage.
        if (!verifier.Model.Suspect.Contains(verifier.Slice)) verifier.RereadEarlierPieces();
        if (verifier.IsDone) await FinishSliceAsync(lane, verifier);
        else await ReportProgressAsync(verifier, isFirstBadPiece: bad is not null && verifier.Finding.Bad.Length == 1);
    }

    private async Task ReportProgressAsync(SliceVerifier verifier, bool isFirstBadPiece)
    {
        progress.SetCursor(new ScrubCursor(verifier.Model.Key, verifier.Slice, verifier.Piece, verifier.StartedMs));
        // Withdraw the slice immediately. Any further bad pieces are reported when it has been read in full.
        if (isFirstBadPiece) await source.ReportFindingAsync(verifier.Finding);
    }

    private async Task FinishSliceAsync(VolumeScrubState lane, SliceVerifier verifier)
    {
        lane.Reading = null;
        var finding = verifier.Finding;
        progress.RecordFinished(verifier.Model.Key, verifier.Slice, finding.Bad.IsEmpty ? verifier.StartedMs : null);
        if (finding.Bad.IsEmpty && !verifier.Model.Suspect.Contains(verifier.Slice)) return;
        await source.ReportFindingAsync(finding);
        // A survey visits every slice, and after a rollback all of them are suspect.
        if (!finding.Bad.IsEmpty || lane.IsIdle || lane.IsSuspect) _surveyedMs = null;
        // The slice is due again at once, so wait for whatever prevented the read to pass.
        if (finding.Bad.Any(bad => bad.IsInconclusive))
            lane.NotBeforeMs = clock.Now.MonotonicMs + PauseMs;
    }

    [LoggerMessage(2050, LogLevel.Warning, "Slice {Slice}: {What}")]
    private partial void LogBad(int slice, string what);
}
