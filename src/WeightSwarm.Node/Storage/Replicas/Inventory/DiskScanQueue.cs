using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Storage.Replicas.Inventory;

/// <summary>A scan that has listed its folder's data, with the findings of its turns so far.</summary>
internal sealed class RunningScan(FolderScan scan, long fingerprint)
{
    public FolderScan Scan => scan;

    public long Fingerprint => fingerprint;

    public FolderScanFindings Findings { get; set; } = FolderScanFindings.None;

    /// <summary>Whether an intact slice could not be adopted, so that the folder must be scanned again.</summary>
    public bool IsInconclusive { get; set; }

    public bool IsLoaded => scan.Replica.IsLoadedFrom(scan.Folder);
}

/// <summary>The slices of one folder that a turn has read. <c>Error</c> is set if another could not be read.</summary>
internal sealed record ScanTurnResult(RunningScan Running, SliceSet Read, FolderScanFindings Findings, string? Error);

/// <summary>
/// The scans of one donated folder. It is read in turns, rarest slices first. The results are recorded after each turn,
/// so a restart repeats at most one. Used only on the replica loop.
/// </summary>
internal sealed class DiskScanQueue(Clock clock)
{
    // Recording a turn reopens its torrents and visits every model, so turns get longer as the work goes on.
    private const long MinTurnMs = 1_000, MaxTurnMs = 60_000, ElapsedPerTurn = 10;

    // Recording a turn also blocks the replica loop, and flushes all of its slices at once.
    private const int MaxSlicesPerTurn = 256;

    private readonly HashSet<RunningScan> _scans = [];
    private long _startedMs;

    /// <summary>The last listing that was started, so that the disk lists one model at a time.</summary>
    public Task LastListing { get; set; } = Task.CompletedTask;

    /// <summary>The unfinished listings that were requested. They may reveal rarer slices, so turns wait.</summary>
    public int RequestedListings { get; set; }

    public bool IsReading { get; set; }

    public bool CanRead => !IsReading && RequestedListings == 0 && _scans.Count > 0;

    public void Add(RunningScan scan)
    {
        if (_scans.Count == 0) _startedMs = clock.Now.MonotonicMs;
        _scans.Add(scan);
    }

    public void Remove(RunningScan scan) => _scans.Remove(scan);

    /// <summary>Selects the next slices at once, and reads them in the background until the turn is over.</summary>
    public async Task<List<ScanTurnResult>> ReadTurnAsync(IScrubReader reader, CancellationToken stopping)
    {
        var nowMs = clock.Now.MonotonicMs;
        var endMs = nowMs + Math.Clamp((nowMs - _startedMs) / ElapsedPerTurn, MinTurnMs, MaxTurnMs);
        Dictionary<RunningScan, ScanTurnResult> results = [];
        using var thread = new DiskReaderThread("scan", idle: false);
        foreach (var (running, slice) in SelectSlices())
        {
            var result = results.GetValueOrDefault(running)
                ?? new ScanTurnResult(running, SliceSet.Empty, FolderScanFindings.None, Error: null);
            bool IsLoaded() => !stopping.IsCancellationRequested && running.IsLoaded;
            try
            {
                var found = await thread.RunAsync(
                    running.Scan.Folder.Disk, () => running.Scan.Read(slice, reader, IsLoaded), Disk.NoLimit);
                if (stopping.IsCancellationRequested) break;
                results[running] =
                    result with { Read = result.Read.With(slice), Findings = result.Findings.Add(found) };
            }
            catch (Exception e) when (Disk.IsError(e))
            {
                // A read that hangs keeps the thread and the reader.
                results[running] = result with { Error = e.Message };
                break;
            }
            if (clock.Now.MonotonicMs >= endMs) break;
        }
        return [.. results.Values];
    }

    // Among equally rare slices, small models go first, because only a complete model can be restored.
    private List<(RunningScan Running, int Slice)> SelectSlices()
    {
        _scans.RemoveWhere(running => !running.IsLoaded);
        return
        [
            .. _scans
                .SelectMany(running => running.Scan.Folder.Scan.Unread!.Slices, (running, slice) => (running, slice))
                .OrderBy(each => each.running.Scan.Stored.Contains(each.slice)
                    ? int.MaxValue : each.running.Scan.Replica.Slices[each.slice].OtherCopies)
                .ThenBy(each => each.running.Scan.Replica.Entry.Bytes).Take(MaxSlicesPerTurn),
        ];
    }
}
