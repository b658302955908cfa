using WeightSwarm.Control.Server;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Storage;

/// <summary>Reports when each stored model was last re-read and checked against its hashes.</summary>
public sealed class ScrubStatusMapper(IReadOnlyReplicaTable table, ScrubProgressTracker scrub) : IStatusSource
{
    /// <summary>
    /// Adds the scrub status of every model that has slices on this node, including slices that may be corrupt or
    /// are under repair.
    /// </summary>
    public Task AddStatusAsync(StatusReply reply, CancellationToken cancellation)
    {
        reply.Reads.AddRange(Map(table.All, only: null).OrderBy(info => info.Name, StringComparer.Ordinal));
        return Task.CompletedTask;
    }

    /// <summary>Returns one model's scrub status; null if this node stores none of it.</summary>
    internal ModelReadInfo? Map(Hash256 model) =>
        table.Find(model) is { } replica ? Map([replica], model).FirstOrDefault() : null;

    private IEnumerable<ModelReadInfo> Map(IEnumerable<IReadOnlyReplica> replicas, Hash256? only)
    {
        var oldestMs = FindOldestReads(only);
        foreach (var replica in replicas)
        {
            var (entry, held) = (replica.Entry, replica.Held.Count);
            var doubted = replica.Suspect.Count + replica.Repairing.Count;
            if (held + doubted == 0) continue;
            yield return new ModelReadInfo
            {
                Name = entry.Model,
                Revision = entry.Revision,
                InfoHashV2 = entry.ModelId.ToString(),
                Slices = (uint)held,
                SlicesDoubted = (uint)doubted,
                ReadMs = (ulong)oldestMs.GetValueOrDefault(entry.ModelId),
            };
        }
    }

    /// <summary>Returns when each model's least recently read held slice was read, in Unix milliseconds.</summary>
    private Dictionary<Hash256, long> FindOldestReads(Hash256? only)
    {
        Dictionary<Hash256, long> oldestMs = new(only is null ? table.Count : 1);
        scrub.VisitReadTimes(only, read =>
        {
            var (model, readMs) = (read.Key.Model, Math.Max(read.VerifiedMs, read.ReadMs ?? 0));
            if (readMs < oldestMs.GetValueOrDefault(model, long.MaxValue) && table.Find(model) is { } replica
                && replica.Held.Contains(read.Slice) && replica.GetFolder(read.Slice).Key == read.Key)
                oldestMs[model] = readMs;
        });
        return oldestMs;
    }
}
