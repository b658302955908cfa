using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Storage.Replicas.Fetch;

/// <summary>
/// Scans a slice for pieces left by an earlier run before it is fetched. Pieces of incomplete slices are not recorded
/// anywhere, so this keeps a restart from losing verified pieces.
/// </summary>
internal sealed partial class LeftoverReader(
    Func<IScrubReader> readers, FetchQueue queue, Clock clock, ILogger<LeftoverReader> log)
{
    /// <summary>
    /// Starts scanning a model's waiting slices, on one thread per model. Slices requested meanwhile go in the next
    /// scan. The findings are queued as <see cref="FetchQueue.Looked"/>.
    /// </summary>
    public void ReadWhatWaits(ModelCustody custody, CancellationToken stopping)
    {
        if (custody.BeingRead is not null || custody.Reading.IsEmpty) return;
        var slices = custody.BeingRead = custody.Reading;
        queue.Begin(() => ReadAsync(custody, slices, stopping));
    }

    /// <summary>
    /// Marks the intact pieces of the scanned slices as present and returns their number. The rest will be fetched.
    /// </summary>
    public int Take(FetchQueue.Looked looked)
    {
        // A slice cancelled during the scan may since have been deleted, even if it is wanted again.
        var (custody, read) = (looked.Custody, looked.Custody.BeingRead ?? SliceSet.Empty);
        custody.BeingRead = null;
        var all = 0;
        foreach (var finding in looked.Findings.Where(finding => read.Contains(finding.Slice)))
        {
            custody.Move(finding.Slice, SliceState.Fetching);
            custody.Pieces.Read(finding.Slice, finding.Bad.Select(bad => bad.Piece));
            var here = custody.Entry.PiecesOf(finding.Slice).Count - finding.Bad.Length;
            if (here > 0) LogFound(custody.Entry.Model, finding.Slice, here);
            all += here;
        }
        return all;
    }

    private async Task<FetchQueue.Work?> ReadAsync(ModelCustody custody, SliceSet slices, CancellationToken stopping)
    {
        var model = custody.OnDisk();
        using var thread = new ReadingThread("look", idle: false);
        try
        {
            var findings = await thread.RunAsync(() => Read(model, slices, stopping)).WaitAsync(stopping);
            return new FetchQueue.Looked(custody, findings);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            LogStopped(custody.Entry.Model);
            return null;
        }
    }

    private ImmutableArray<SliceFinding> Read(HeldModel model, SliceSet slices, CancellationToken stopping)
    {
        var reader = readers();
        var findings = ImmutableArray.CreateBuilder<SliceFinding>();
        foreach (var slice in slices.Slices)
        {
            var reading = SliceReading.From(model, slice, cursor: null, reader, clock.Now.UnixMs);
            while (!reading.IsDone)
            {
                stopping.ThrowIfCancellationRequested();
                reading.Next();
            }
            findings.Add(reading.Finding);
        }
        return findings.ToImmutable();
    }

    [LoggerMessage(2094, LogLevel.Information,
        "{Model}: reusing {Pieces} pieces of slice {Slice} from an earlier run")]
    private partial void LogFound(string model, int slice, int pieces);

    [LoggerMessage(2095, LogLevel.Debug, "Stopped while scanning the existing data of {Model}")]
    private partial void LogStopped(string model);
}
