using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Storage.Replicas.Fetch;

/// <summary>
/// Pieces of a slice that was never whole are recorded nowhere. Where an earlier run may have left some, the slice is
/// read before it is fetched, and only what is not right is asked for: an end of the daemon costs no verified piece.
/// </summary>
internal sealed partial class LeftoverReader(
    Func<IScrubReader> readers, FetchQueue queue, Clock clock, ILogger<LeftoverReader> log)
{
    /// <summary>
    /// Starts to read all that waits for it, on one thread for each model; what is wanted meanwhile is read next. The
    /// findings come back as <see cref="FetchQueue.Looked"/>.
    /// </summary>
    public void ReadWhatWaits(ModelCustody custody, CancellationToken stopping)
    {
        if (custody.BeingRead is not null || custody.Reading.IsEmpty) return;
        var slices = custody.BeingRead = custody.Reading;
        queue.Begin(() => ReadAsync(custody, slices, stopping));
    }

    /// <summary>Counts what is right of the slices that were read as here, and answers how many pieces that are. The
    /// rest of them is to be fetched.</summary>
    public int Take(FetchQueue.Looked looked)
    {
        // What was given up meanwhile may have been deleted since it was read, even if it is wanted again.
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
        "{Model}: {Pieces} pieces of slice {Slice} are here from an earlier run and are not fetched")]
    private partial void LogFound(string model, int slice, int pieces);

    [LoggerMessage(2095, LogLevel.Debug, "Stopped while reading what is here of {Model}")]
    private partial void LogStopped(string model);
}
