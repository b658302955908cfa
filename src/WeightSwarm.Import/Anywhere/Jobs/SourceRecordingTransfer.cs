using WeightSwarm.Import.Anywhere.Transfer;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Import.Anywhere.Jobs;

/// <summary>Records which copies send data, and which send a file that is not kept in the commit's folder.</summary>
/// <remarks>The downloader's result would come too late: a restart or a pause ends a download without one.</remarks>
internal sealed class SourceRecordingTransfer(ICopyTransfer inner, SourceJournal journal, string folder) : ICopyTransfer
{
    public Task RunAsync(CopyRequest request, CancellationToken cancellation)
    {
        var source = SavedSource.From(request.Copy);
        journal.Record([source]);
        var observed = request with
        {
            Report = status =>
            {
                if (status.ReceivedBytes > 0) journal.Record([source with { State = SourceTrust.HasSent }]);
                request.Report(status);
            },
            OnArrived = async (file, root, ended) =>
            {
                await request.OnArrived(file, root, ended);
                if (!DiskFiles.FileExists(Path.Combine(folder, file.Path)))
                    journal.Record([source with { State = SourceTrust.Refuted }]);
            },
        };
        return inner.RunAsync(observed, cancellation);
    }
}
