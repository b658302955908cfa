using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Storage.Scrub;

/// <summary>The result of verifying a model: its state at the start, the bytes read and every bad piece.</summary>
internal sealed record VerifiedHolding(HeldModel Model, long Bytes, IReadOnlyList<BadPiece> Bad);

/// <summary>Progress of a verification: the current model's name, the bytes read and the total to read.</summary>
internal sealed record VerifyStep(string Model, long Bytes, long TotalBytes);

/// <summary>
/// Verifies held data on demand, as fast as the disk allows but at lower priority than other I/O. Corruption is handled
/// in the same way as in a scrub.
/// </summary>
internal sealed class HeldVerifier(
    IHeldModels held, Func<IScrubReader> readers, ScrubProgress progress, ReadSpeed speed, DonationLedger ledger,
    Clock clock)
{
    // Corruption often continues into the next slice, and dropping more bad pieces also makes the engine discard
    // in-flight ones. Repairs therefore wait for an intact slice, or for this many corrupt ones.
    private const int MaxUnmended = 8;

    /// <summary>
    /// Verifies one model, or all if <paramref name="only"/> is null, skipping unavailable volumes. Progress is
    /// reported and cancellation checked after every piece.
    /// </summary>
    public async Task<IReadOnlyList<VerifiedHolding>> RunAsync(
        Hash256? only, Action<VerifyStep> report, CancellationToken cancellation)
    {
        using var thread = new ReadingThread("verify", idle: false);
        var reader = readers();
        var models = held.Held().Where(model => only is null || model.Key.Model == only)
            .Where(model => !model.IsEmpty && IsThere(model))
            .OrderBy(model => model.Content.Entry.Model, StringComparer.Ordinal).ToList();
        var total = models.Sum(model => model.Held.Slices.Sum(model.Content.Entry.SliceBytes));
        var (done, results) = (0L, new List<VerifiedHolding>());
        foreach (var model in models)
        {
            var (bytes, bad) = (0L, new List<BadPiece>());
            var damaged = new Queue<SliceFinding>();
            try
            {
                foreach (var slice in model.Held.Slices)
                {
                    var reading = SliceReading.From(model, slice, cursor: null, reader, clock.Now.UnixMs);
                    while (!reading.IsDone)
                    {
                        cancellation.ThrowIfCancellationRequested();
                        bytes += await StepAsync(thread, reading);
                        report(new VerifyStep(model.Content.Entry.Model, done + bytes, total));
                    }
                    bad.AddRange(reading.Finding.Bad);
                    if (!reading.Finding.Bad.IsEmpty) damaged.Enqueue(reading.Finding);
                    if (reading.Finding.Bad.IsEmpty || damaged.Count == MaxUnmended) await MendAsync(damaged);
                }
            }
            finally
            {
                await MendAsync(damaged);
            }
            done += bytes;
            results.Add(new VerifiedHolding(model, bytes, bad));
        }
        progress.Save(now: true);
        return results;
    }

    /// <summary>Requests repair of slices that have been read in full.</summary>
    private async Task MendAsync(Queue<SliceFinding> damaged)
    {
        while (damaged.TryDequeue(out var finding)) await held.FoundAsync(finding);
    }

    private bool IsThere(HeldModel model) =>
        model.Donation is not { } id || ledger.Look(id) is { State: not DonationState.Away };

    private async Task<long> StepAsync(ReadingThread thread, SliceReading reading)
    {
        var started = clock.Now;
        var (bytes, bad) = await thread.RunAsync(reading.Next);
        speed.Add(reading.Model, bytes, clock.Now.Since(started));
        var finding = reading.Finding;
        if (reading.IsDone)
            progress.Ended(reading.Model.Key, reading.Slice, finding.Bad.IsEmpty ? reading.StartedMs : null);
        if (!finding.Bad.IsEmpty && (reading.IsDone || bad is not null && finding.Bad.Length == 1))
            await held.FoundAsync(finding with { IsWhole = false });
        return bytes;
    }
}
