using WeightSwarm.Node.Networking.Finding;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Anywhere.Searching;

/// <summary>Looks a name up in the DHT with a temporary engine, and asks the addresses as they arrive.</summary>
internal static class HolderSearch
{
    private const int MaxParallel = 32;
    private const string NodesCounter = "dht.dht_nodes";

    // A lookup has no end, and each reply is a sample of what one node knows.
    private static readonly TimeSpan _collectTime = TimeSpan.FromSeconds(15), _joinTimeout = TimeSpan.FromSeconds(30),
        _lookupTime = TimeSpan.FromSeconds(2);

    /// <summary>Returns the number of addresses that were asked. <paramref name="ask"/> runs concurrently.</summary>
    /// <exception cref="CommandException">The DHT cannot be reached.</exception>
    public static async Task<int> RunAsync(
        TemporaryEngineFactory engines, string repository, IEnumerable<IPEndPoint> known, Func<IPEndPoint, Task> ask,
        TimeProvider time, CancellationToken cancellation)
    {
        await using var temporary = await engines.StartAsync(EngineAudience.Strangers([]), cancellation);
        var engine = temporary.Engine;
        var (key, queue, asking) = (FinderProtocol.GetDhtKey(repository), new HolderQueue(), new List<Task>());
        // These are asked even if the DHT has forgotten them, or cannot be reached.
        queue.Add(known);
        var started = time.GetTimestamp();
        TimeSpan? endsAfter = null;
        var lookup = engine.DhtLookupAsync(key, _lookupTime, cancellation);
        while (lookup is not null || asking.Count > 0)
        {
            var done = await Task.WhenAny(lookup is null ? asking : [lookup, .. asking]);
            await done;
            if (!asking.Remove(done))
            {
                var (found, elapsed) = (await lookup!, time.GetElapsedTime(started));
                queue.Add(found.Shuffle());
                var nodes = (await engine.GetCountersAsync(cancellation)).GetValueOrDefault(NodesCounter);
                if (found.Count > 0 || nodes > 0) endsAfter ??= elapsed + _collectTime;
                lookup = elapsed < (endsAfter ?? _joinTimeout)
                    ? engine.DhtLookupAsync(key, _lookupTime, cancellation) : null;
            }
            while (asking.Count < MaxParallel && queue.Take(expectsMore: lookup is not null) is { } address)
                asking.Add(ask(address));
        }
        return endsAfter is not null ? queue.Asked : throw new CommandException(
            ErrorCode.NoPeer,
            $"{repository} was not searched for: no DHT node answered within {_joinTimeout.TotalSeconds:0} s. Allow " +
            $"outgoing UDP, or name a bootstrap node in {SettingTable.DhtNodes.Variable}");
    }
}
