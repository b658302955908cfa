using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.V1;
using RecordKind = WeightSwarm.Core.Protocol.Records.RecordKind;

namespace WeightSwarm.Simulation.World;

/// <summary>Collects the measurements for the reports.</summary>
internal sealed class Metrics(SimWorld world)
{
    private const long ForgetAfterMs = 10 * 60_000;
    private const int FineMs = 100_000, MaxSeconds = 100_000;

    private readonly long[] _bytes = new long[world.Nodes.Length];
    private readonly (long Count, long Bytes)[] _byKind = new (long, long)[32];
    private readonly SortedDictionary<RecordKind, (long Count, long Bytes)> _received = [];
    private readonly Dictionary<Hash256, (long AtMs, long Lives)> _firstSeen = [];
    private readonly Queue<(long AtMs, Hash256 Id)> _order = new();
    // Histogram with 1 ms bins up to 100 s and 1 s bins above.
    private readonly long[] _delays = new long[FineMs + MaxSeconds];
    private readonly SortedDictionary<string, long> _closes = [];
    private long _delaysCount;

    public long Messages { get; private set; }
    public long TotalBytes => _bytes.Sum();
    public long FetchesStarted { get; private set; }
    public long FetchesStopped { get; private set; }
    public long FetchesWithoutSpace { get; private set; }
    public long FetchedBytes { get; private set; }
    /// <summary>Bytes transferred by all fetches, completed or not.</summary>
    public long TransferredBytes { get; private set; }
    /// <summary>Bytes transferred by cancelled fetches.</summary>
    public long WastedBytes { get; private set; }
    public IEnumerable<(Frame.KindOneofCase Kind, long Count, long Bytes)> ByKind => _byKind
        .Select((sum, kind) => ((Frame.KindOneofCase)kind, sum.Count, sum.Bytes)).Where(k => k.Count > 0);
    public IReadOnlyDictionary<string, long> Closes => _closes;
    /// <summary>New records that nodes have accepted from others.</summary>
    public IReadOnlyDictionary<RecordKind, (long Count, long Bytes)> Received => _received;

    /// <summary>Returns the given percentile of bytes sent per node.</summary>
    public long GetSentBytesPercentile(int percent)
    {
        var sorted = _bytes.Order().ToArray();
        return sorted[Math.Min(sorted.Length - 1, sorted.Length * percent / 100)];
    }

    public long GetSentBytes(int node) => _bytes[node];

    public void OnSent(int node, int bytes, Frame.KindOneofCase kind)
    {
        Messages++;
        _bytes[node] += bytes;
        ref var sum = ref _byKind[(int)kind];
        sum = (sum.Count + 1, sum.Bytes + bytes);
    }

    /// <summary>Number of ticks, and of ticks that ran the planner.</summary>
    public (long All, long Plans) Ticks { get; private set; }
    /// <summary>Real time spent in ticks that ran the planner.</summary>
    public TimeSpan PlannerTime { get; private set; }

    public void OnTick(TimeSpan? planned)
    {
        Ticks = (Ticks.All + 1, Ticks.Plans + (planned is null ? 0 : 1));
        PlannerTime += planned ?? TimeSpan.Zero;
    }

    public void OnClosed(string reason) => _closes[reason] = _closes.GetValueOrDefault(reason) + 1;
    public void OnFetchStarted() => FetchesStarted++;
    public void OnFetchStopped(long bytes) => (FetchesStopped, WastedBytes) = (FetchesStopped + 1, WastedBytes + bytes);
    public void OnNoSpace() => FetchesWithoutSpace++;
    public void OnTransferred(long bytes) => TransferredBytes += bytes;

    public void OnFetched(long bytes) => FetchedBytes += bytes;

    /// <summary>
    /// Records the broadcast delay from the author's acceptance to this node's, unless a node has started in between.
    /// </summary>
    public void OnAccepted(SimNode node, Record record)
    {
        if (node.Id != record.Author)
        {
            var sum = _received.GetValueOrDefault(record.Kind);
            _received[record.Kind] = (sum.Count + 1, sum.Bytes + record.Bytes.Length);
        }
        while (_order.TryPeek(out var oldest) && world.NowMs - oldest.AtMs > ForgetAfterMs)
            _firstSeen.Remove(_order.Dequeue().Id);
        if (!_firstSeen.TryGetValue(record.Id, out var firstSeen))
        {
            _firstSeen[record.Id] = (world.NowMs, world.StartsAndStops);
            _order.Enqueue((world.NowMs, record.Id));
        }
        else if (firstSeen.Lives == world.StartsAndStops && node.Id != record.Author)
        {
            _delaysCount++;
            _delays[GetBin(world.NowMs - firstSeen.AtMs)]++;
        }
    }

    /// <summary>Returns the given percentile of broadcast delay in ms, or -1 if there are no samples.</summary>
    public long GetDelayPercentileMs(int percent)
    {
        if (_delaysCount == 0) return -1;
        var left = _delaysCount * percent / 100;
        var bin = 0;
        while (bin < _delays.Length - 1 && (left -= _delays[bin]) >= 0) bin++;
        return bin < FineMs ? bin : (bin - FineMs) * 1000L;
    }

    private static int GetBin(long ms) =>
        ms < FineMs ? (int)ms : FineMs + (int)Math.Min(MaxSeconds - 1, ms / 1000);
}
