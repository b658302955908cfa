using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Storage.Replicas.InPlace;

/// <summary>
/// Scans a folder once for slices that the store lists as missing. A store that is older than the donation does not
/// record later fetches, which may be the last copy. Complete slices are held again; nothing is fetched for the others.
/// </summary>
internal sealed partial class StrayReader(
    Func<IScrubReader> readers, FetchQueue queue, CustodyTable table, ModelTorrents torrents, SliceSecurer securer,
    NodeStore store, Clock clock, ILogger<StrayReader> log)
{
    // The last scan queued for each donation, so that each disk scans one model at a time.
    private readonly Dictionary<Guid, Task> _lastScans = [];

    /// <summary>
    /// Starts a background scan. None of the model's data is deleted until <see cref="FoundAsync"/> runs.
    /// </summary>
    public void Begin(ModelCustody custody, CancellationToken stopping)
    {
        var missing = SliceSet.All(custody.Entry.Slices).Slices.Except(custody.NotMissing.Slices).ToImmutableArray();
        if (missing.IsEmpty || custody.SeeksStrays) return;
        custody.SeeksStrays = true;
        var disk = custody.Donation ?? Guid.Empty;
        var scan = ReadAsync(_lastScans.GetValueOrDefault(disk, Task.CompletedTask), custody, missing, stopping);
        _lastScans[disk] = scan;
        queue.Begin(() => scan);
    }

    /// <summary>Clears <see cref="FolderMark.Scan"/> once the results of the scan are in the store.</summary>
    public void Update(ModelCustody custody)
    {
        if (!custody.NeedsScan || custody.SeeksStrays || custody.IsBusy) return;
        store.Models.Marks.Clear(custody.LocalKey, FolderMark.Scan);
        custody.NeedsScan = false;
    }

    /// <summary>
    /// Flushes the complete slices that a scan found. Slices requested in the meantime are scanned separately.
    /// </summary>
    public async Task FoundAsync(FetchQueue.Strays strays, CancellationToken stopping)
    {
        var custody = strays.Custody;
        custody.SeeksStrays = false;
        if (!table.Has(custody)) return;
        var found = strays.Slices.Where(slice => custody[slice] == SliceState.Missing).ToList();
        if (found.Count == 0) return;
        LogFound(custody.Entry.Model, found.Count, custody.SaveFolder);
        foreach (var slice in found) custody.Pieces.Read(slice, []);
        await torrents.RenewAsync(custody, stopping);
        if (!table.Has(custody)) return;
        foreach (var slice in found) securer.Secure(custody, slice, stopping);
    }

    private async Task<FetchQueue.Work?> ReadAsync(
        Task previous, ModelCustody custody, ImmutableArray<int> slices, CancellationToken stopping)
    {
        await previous;
        var model = custody.OnDisk();
        using var thread = new ReadingThread("strays", idle: false);
        try
        {
            var reader = readers();
            var whole = await thread.RunAsync(() => slices
                .Where(slice => table.Has(custody) && IsWhole(model, slice, reader, stopping))
                .ToImmutableArray()).WaitAsync(stopping);
            return new FetchQueue.Strays(custody, whole);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            LogStopped(custody.Entry.Model);
            return null;
        }
    }

    private bool IsWhole(HeldModel model, int slice, IScrubReader reader, CancellationToken stopping)
    {
        var reading = SliceReading.From(model, slice, cursor: null, reader, clock.Now.UnixMs);
        while (!reading.IsDone)
        {
            stopping.ThrowIfCancellationRequested();
            if (reading.Next().Bad is not null) return false;
        }
        return true;
    }

    [LoggerMessage(2096, LogLevel.Information,
        "{Model}: found {Slices} complete slices in {Folder} that are not in the store")]
    private partial void LogFound(string model, int slices, string folder);

    [LoggerMessage(2097, LogLevel.Debug, "Stopped while scanning for unrecorded slices of {Model}")]
    private partial void LogStopped(string model);
}
