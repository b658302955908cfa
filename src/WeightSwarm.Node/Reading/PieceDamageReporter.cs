using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Reading;

/// <summary>Starts the repair of a stored piece that failed verification while it was read.</summary>
public sealed class PieceDamageReporter(IStoredModelSource storedModels, Func<IScrubReader> readers, Clock clock)
{
    /// <summary>
    /// Re-verifies a piece on disk. If corrupt, its model slice is no longer advertised and is repaired.
    /// </summary>
    public async Task ReportAsync(IReadOnlyReplica replica, int piece, CancellationToken cancellation)
    {
        var model = replica.GetSnapshot(replica.Entry.GetSliceIndex(piece));
        var reading = new SliceVerifier(model, replica.Entry.GetSliceIndex(piece), piece, readers(), clock.Now.UnixMs);
        if ((await model.Disk.RunAsync(reading.VerifyNextPiece)).Bad is not null)
        {
            await RepairAsync(model, reading.Finding).WaitAsync(cancellation);
            return;
        }
        // That read bypassed the page cache, so the bad bytes may be there.
        await model.Disk.RunAsync(() =>
        {
            using var cached = File.OpenHandle(model.Folder.Locate(piece).Path);
            LinuxFileSyscalls.DropCached(cached, 0, 0);
        });
    }

    /// <summary>
    /// Reports a model slice as damaged and verifies all of it now, so that repair does not wait up to a minute for the
    /// background scrub. Continues if the request is cancelled, so that the client's retry finds the slice repaired.
    /// </summary>
    private async Task RepairAsync(StoredModel model, SliceVerificationResult damage)
    {
        await storedModels.ReportFindingAsync(damage with { IsComplete = false });
        var slice = SliceVerifier.Resume(model, damage.Slice, cursor: null, readers(), clock.Now.UnixMs);
        while (!slice.IsDone) await model.Disk.RunAsync(slice.VerifyNextPiece);
        await storedModels.ReportFindingAsync(slice.Finding);
    }
}
