using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Storage.Scrub;

/// <summary>The result of verifying a model: its state, the bytes read and every bad piece.</summary>
public sealed record ModelVerificationResult(StoredModel Model, long Bytes, IReadOnlyList<BadPiece> Bad);

/// <summary>Progress of a verification: the current model's name, the bytes read and the total to read.</summary>
public sealed record VerificationProgress(string Model, long Bytes, long TotalBytes);

/// <summary>
/// Verifies held data on demand, as fast as the disk allows but at lower priority than other I/O. Corruption is handled
/// in the same way as in a scrub.
/// </summary>
public sealed class OnDemandModelVerifier(
    IStoredModelSource source, Func<IScrubReader> readers, ScrubProgressTracker progress, DiskReadSpeedTracker speed,
    DonationLedger ledger, Clock clock)
{
    // Corruption often continues into the next slice, and dropping more bad pieces also makes the engine discard
    // in-flight ones. Repairs therefore wait for an intact slice, or for this many corrupt ones.
    private const int MaxPendingRepairs = 8;

    /// <summary>
    /// Verifies one model, or all if <paramref name="only"/> is null, skipping unavailable volumes. Progress is
    /// reported and cancellation checked after every piece.
    /// </summary>
    public async Task<IReadOnlyList<ModelVerificationResult>> RunAsync(
        Hash256? only, Action<VerificationProgress> report, CancellationToken cancellation)
    {
        using var thread = new DiskReaderThread("verify", idle: false);
        var reader = readers();
        var models = source.List().Where(model => only is null || model.Key.Model == only)
            .Where(model => !model.IsEmpty && IsAvailable(model))
            .OrderBy(model => model.Content.Entry.Model, StringComparer.Ordinal).ToList();
        var total = models.Sum(model => ListSlices(model).Sum(model.Content.Entry.GetSliceBytes));
        var (done, results) = (0L, new List<ModelVerificationResult>());
        foreach (var model in models)
        {
            var (bytes, bad) = (0L, new List<BadPiece>());
            var (damaged, after) = (new Queue<SliceVerificationResult>(), model);
            try
            {
                foreach (var slice in ListSlices(model))
                {
                    var verifier = SliceVerifier.Resume(model, slice, cursor: null, reader, clock.Now.UnixMs);
                    while (!verifier.IsDone)
                    {
                        cancellation.ThrowIfCancellationRequested();
                        bytes += await ReadNextPieceAsync(thread, verifier);
                        report(new VerificationProgress(model.Content.Entry.Model, done + bytes, total));
                    }
                    var isIntact = verifier.Finding.Bad.IsEmpty;
                    if (!isIntact && HasMoved(model, slice)) continue;
                    bad.AddRange(verifier.Finding.Bad);
                    if (!isIntact || model.Suspect.Contains(slice)) damaged.Enqueue(verifier.Finding);
                    if (isIntact && model.Suspect.Contains(slice))
                        after = after with { Held = after.Held.With(slice), Suspect = after.Suspect.Without(slice) };
                    if (isIntact || damaged.Count == MaxPendingRepairs) await RepairAsync(damaged);
                }
            }
            finally
            {
                await RepairAsync(damaged);
            }
            done += bytes;
            results.Add(new ModelVerificationResult(after, bytes, bad));
        }
        progress.Save(force: true);
        return results;
    }

    private static IEnumerable<int> ListSlices(StoredModel model) =>
        model.Held.Slices.Concat(model.Suspect.Slices).Order();

    /// <summary>Whether a slice has moved to another folder since <paramref name="model"/> was captured.</summary>
    private bool HasMoved(StoredModel model, int slice) =>
        source.List().Any(now => now.Key.Model == model.Key.Model && now.Key != model.Key && now.Held.Contains(slice));

    private async Task RepairAsync(Queue<SliceVerificationResult> damaged)
    {
        while (damaged.TryDequeue(out var finding)) await source.ReportFindingAsync(finding);
    }

    private bool IsAvailable(StoredModel model) => model.Donation is { } id
        ? ledger.GetStatus(id) is { State: not DonationState.Away } : !model.Disk.IsHung;

    private async Task<long> ReadNextPieceAsync(DiskReaderThread thread, SliceVerifier verifier)
    {
        var started = clock.Now;
        var (bytes, bad) = await thread.RunAsync(verifier.Model.Disk, verifier.VerifyNextPiece);
        speed.Add(verifier.Model, bytes, clock.Now.Since(started));
        var finding = verifier.Finding;
        if (verifier.IsDone)
            progress.RecordFinished(finding.Key, finding.Slice, finding.Bad.IsEmpty ? verifier.StartedMs : null);
        if (!finding.Bad.IsEmpty && (verifier.IsDone || (bad is not null && finding.Bad.Length == 1)))
            await source.ReportFindingAsync(finding with { IsComplete = false });
        return bytes;
    }
}
