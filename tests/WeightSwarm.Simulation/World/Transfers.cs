using System.Collections.Immutable;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Simulation.World;

/// <summary>
/// Simulates one node's bulk transfers. A fetch advances in steps from the least busy reachable node that has the
/// slice, and from the origin. Both ends share their bandwidth evenly among their transfers. Free space is the quota
/// minus stored and reserved bytes.
/// </summary>
internal sealed class Transfers(SimWorld world, SimNode node)
{
    private const long ReportMs = 10_000;

    private readonly SortedDictionary<(Hash256 Model, int Slice), Fetch> _fetches = [];
    private readonly SortedSet<(Hash256 Model, int Slice)> _opening = [];
    private readonly Dictionary<Hash256, long> _receivedBytes = [];

    private sealed class Fetch(long bytes, long existingBytes)
    {
        public long Bytes { get; } = bytes;
        /// <summary>Bytes left by an earlier fetch.</summary>
        public long ExistingBytes { get; } = existingBytes;
        public long Done { get; set; } = existingBytes;
        public WriteBack Disk { get; } = new(existingBytes);
        /// <summary>Whether this repairs a damaged slice, which the daemon does regardless of its plan.</summary>
        public bool IsRepair { get; init; }
        /// <summary>Whether all data has arrived and is being flushed.</summary>
        public bool IsFlushing { get; set; }
        public int Percent { get; set; }
        public long LastProgressMs { get; set; }
        public long ReportedMs { get; set; }
        public SimNode? Source { get; set; }
    }

    private long _fetchBytes;

    /// <summary>Number of fetches in progress.</summary>
    public int Count => _fetches.Count;

    /// <summary>Number of fetches by other nodes from this one.</summary>
    public int Uploads { get; private set; }

    public long FreeBytes => node.Disk.Mounted && !node.Disk.IsFull
        ? Math.Max(0, node.Disk.QuotaBytes - node.Disk.UsedBytes - _fetchBytes) : 0;

    /// <summary>Bytes reserved for fetches in progress.</summary>
    public long ReservedBytes => _fetchBytes;

    /// <summary>The models that this node can fetch from the origin, until it stops.</summary>
    public ImmutableSortedSet<Hash256> Origins { get; private set; } = [];

    public void AddOrigin(Hash256 model)
    {
        Origins = Origins.Add(model);
        node.Handle(new CoreInput.UsableOriginsChanged(Origins), EventKind.Start);
    }

    public void ReportCapacity() => node.Handle(
        new CoreInput.CapacityChanged(FreeBytes, node.IsPaused ? 0 : FreeBytes, node.Disk.QuotaBytes)
        {
            IsPaused = node.IsPaused,
            Reserved = world.OpenMs == 0 ? null : _fetches.Keys.GroupBy(f => f.Model)
                .ToImmutableSortedDictionary(g => g.Key, g => SliceSet.Create(g.Select(f => f.Slice))),
        },
        EventKind.FreeSpace);

    public void Start(Hash256 model, int slice)
    {
        var key = (model, slice);
        world.Log.Add(world.NowMs, node.Number, EventKind.StartFetch, slice);
        world.Log.Trace(world.NowMs, node.Number, $"fetches slice {slice}");
        world.Metrics.OnFetchStarted();
        world.FetchStarted?.Invoke(node, model, slice);
        var bytes = world.GetEntry(model).GetSliceBytes(slice);
        if ((_fetches.TryGetValue(key, out var known) && known.IsRepair) || node.Reverifier.TryEnqueue(key)) return;
        if (known is not null || node.Disk.Has(model, slice))
            throw new ScenarioFailedException(
                $"node {node.Number} fetches slice {slice}, which it already has or is fetching");
        if (node.Disk.Trash.Remove(key, out var kept))
        {
            node.Disk.Intact.Add(key, kept);
            node.Disk.MarkVerified(key, node.Now.UnixMs);
            RunLater(0, () => node.Handle(new CoreInput.SliceVerified(model, slice), EventKind.Verified));
            return;
        }
        if (world.OpenMs == 0) StartFetch(key, bytes, isRepair: false);
        else if (_opening.Add(key))
            RunLater(world.OpenMs, () =>
            {
                if (_opening.Remove(key)) StartFetch(key, bytes, isRepair: false);
            });
    }

    /// <summary>Fetches the damaged data of a slice that was held.</summary>
    public void Repair(Hash256 model, int slice)
    {
        if (!_fetches.ContainsKey((model, slice)))
            StartFetch((model, slice), world.GetEntry(model).GetSliceBytes(slice), isRepair: true);
    }

    private void StartFetch((Hash256 Model, int Slice) key, long bytes, bool isRepair)
    {
        node.Disk.PartialBytes.Remove(key, out var existingBytes);
        if (bytes > FreeBytes)
        {
            world.Metrics.OnNoSpace();
            RunLater(0, () => node.Handle(new CoreInput.FetchFailed(key.Model, key.Slice), EventKind.FetchFailed));
            return;
        }
        var fetch = new Fetch(bytes, existingBytes) { LastProgressMs = world.NowMs, IsRepair = isRepair };
        _fetches.Add(key, fetch);
        _fetchBytes += bytes;
        Oracle.CheckBounds(node);
        RunLater(0, ReportCapacity);
        RunLater(world.FetchStepMs, () => Advance(key, fetch));
    }

    public void Stop(Hash256 model, int slice)
    {
        world.Log.Add(world.NowMs, node.Number, EventKind.StopFetch, slice);
        world.Log.Trace(world.NowMs, node.Number, $"cancels the fetch of slice {slice}");
        _opening.Remove((model, slice));
        if (!_fetches.TryGetValue((model, slice), out var fetch) || fetch.IsRepair || fetch.IsFlushing) return;
        End((model, slice));
        if (world.KeepsCancelledData && fetch.Done > 0) node.Disk.PartialBytes[(model, slice)] = fetch.Done;
        world.Metrics.OnFetchStopped(fetch.Done - fetch.ExistingBytes);
        RunLater(0, ReportCapacity);
    }

    /// <summary>Ends all fetches when the process stops or power is lost. Valid partial data stays on disk.</summary>
    /// <param name="torn">Random source for what survives a power cut; null if the kernel keeps running.</param>
    public void DropAll(SplitMix64? torn)
    {
        _opening.Clear();
        Origins = [];
        foreach (var (key, fetch) in _fetches.ToList())
        {
            End(key);
            var validBytes = torn is null ? fetch.Disk.Written : fetch.Disk.GetSurvivingBytes(world.NowMs, torn);
            if (validBytes > 0) node.Disk.PartialBytes[key] = Math.Min(validBytes, fetch.Bytes);
        }
    }

    /// <summary>Fails all fetches because the volume is full or unavailable.</summary>
    public void FailAll()
    {
        foreach (var key in _fetches.Keys.ToList()) Fail(key);
    }

    private void Advance((Hash256 Model, int Slice) key, Fetch fetch)
    {
        if (!_fetches.TryGetValue(key, out var current) || current != fetch) return;
        ChooseSource(fetch, key);
        if (fetch.Source is not null || Origins.Contains(key.Model))
        {
            var rate = Math.Min(world.DownBytesPerSecond / _fetches.Count, GetOfferedRate(key.Model, fetch.Source));
            var before = fetch.Done;
            fetch.Done = Math.Min(fetch.Bytes, fetch.Done + rate * world.FetchStepMs / 1000);
            _receivedBytes[key.Model] = _receivedBytes.GetValueOrDefault(key.Model) + fetch.Done - before;
            world.Metrics.OnTransferred(fetch.Done - before);
            world.Transferred?.Invoke(node, key.Model, key.Slice, fetch.Done - before);
            fetch.LastProgressMs = world.NowMs;
            fetch.Disk.RecordWrite(world.NowMs, fetch.Done);
        }
        if (fetch.Done >= fetch.Bytes) Complete(key, fetch);
        else if (world.NowMs - fetch.LastProgressMs > world.FetchTimeoutMs) Fail(key);
        else ReportProgress(key, fetch);
    }

    private long GetOfferedRate(Hash256 model, SimNode? holder)
    {
        var rate = holder is null ? 0 : (holder.UpBytesPerSecond ?? world.UpBytesPerSecond) / holder.Transfers.Uploads;
        if (!Origins.Contains(model)) return rate;
        return rate + world.OriginBytesPerSecond / _fetches.Keys.Count(key => Origins.Contains(key.Model));
    }

    private void ReportProgress((Hash256 Model, int Slice) key, Fetch fetch)
    {
        var pieces = GetPieces(key, fetch);
        var percent = pieces.Count(here => here) * 100 / pieces.Length;
        // A slow source may need minutes for one percent. The daemon's byte counter then shows that data is arriving.
        if (percent > fetch.Percent || (fetch.Source is not null && world.NowMs - fetch.ReportedMs >= ReportMs))
        {
            (fetch.Percent, fetch.ReportedMs) = (percent, world.NowMs);
            node.Handle(
                new CoreInput.SliceFetchProgressed(key.Model, key.Slice, percent, SliceProgressMap.FromPieces(pieces))
                {
                    ReceivedBytes = _receivedBytes.GetValueOrDefault(key.Model),
                },
                EventKind.Progress);
        }
        RunLater(world.FetchStepMs, () => Advance(key, fetch));
    }

    /// <summary>Returns which pieces of a slice have arrived, or null if it is not being fetched.</summary>
    public bool[]? GetPieces((Hash256 Model, int Slice) key) =>
        _fetches.TryGetValue(key, out var fetch) ? GetPieces(key, fetch) : null;

    /// <summary>Pieces arrive in a node-specific order, imitating rarest-first.</summary>
    private bool[] GetPieces((Hash256 Model, int Slice) key, Fetch fetch)
    {
        var pieces = new bool[world.GetEntry(key.Model).GetPieceRange(key.Slice).Count];
        var done = (int)(pieces.Length * fetch.Done / fetch.Bytes);
        for (var i = 0; i < done; i++) pieces[(node.Number * 7 + i * GetStride(pieces.Length)) % pieces.Length] = true;
        return pieces;
    }

    /// <summary>Returns a stride that visits every piece exactly once.</summary>
    private static int GetStride(int pieces) => pieces % 61 == 0 ? 1 : 61;

    private void Complete((Hash256 Model, int Slice) key, Fetch fetch)
    {
        DetachSource(fetch);
        fetch.IsFlushing = true;
        if (world.FlushMs == 0) Finish(key, fetch);
        else
            RunLater(world.FlushMs, () =>
            {
                if (_fetches.GetValueOrDefault(key) == fetch) Finish(key, fetch);
            });
    }

    /// <summary>Records the flushed slice, and only then notifies the core.</summary>
    private void Finish((Hash256 Model, int Slice) key, Fetch fetch)
    {
        End(key);
        world.Repairs.OnFetched(key.Model, key.Slice);
        node.Disk.CommitSlice(key, fetch.Bytes, node.Now.UnixMs, node.DiskRandom);
        Oracle.CheckBounds(node);
        world.Metrics.OnFetched(fetch.Bytes - fetch.ExistingBytes);
        world.Log.Trace(world.NowMs, node.Number, $"has slice {key.Slice}");
        node.Handle(new CoreInput.SliceVerified(key.Model, key.Slice), EventKind.Verified);
        ReportCapacity();
    }

    private void Fail((Hash256 Model, int Slice) key)
    {
        End(key);
        node.Handle(new CoreInput.FetchFailed(key.Model, key.Slice), EventKind.FetchFailed);
        ReportCapacity();
    }

    /// <summary>Keeps the current source if it can still serve; otherwise picks the least busy one.</summary>
    private void ChooseSource(Fetch fetch, (Hash256 Model, int Slice) key)
    {
        if (fetch.Source is { } old && CanServe(old, key)) return;
        DetachSource(fetch);
        fetch.Source = world.Oracle.GetHolders(key.Model, key.Slice).Select(n => world.Nodes[n])
            .Where(n => CanServe(n, key)).MinBy(n => n.Transfers.Uploads)
            ?? world.Nodes.FirstOrDefault(n => n.Disk.Trash.Contains(key) && CanServe(n, key));
        if (fetch.Source is { } source) source.Transfers.Uploads++;
    }

    public bool CanServe(SimNode other, (Hash256 Model, int Slice) key) =>
        other != node && other.Awake && node.Awake && world.Net.CanConnect(node.Number, other.Number) &&
        !other.IsPaused && !other.IsSilent && !node.IsPaused && other.Disk.CanServe(key);

    private void End((Hash256 Model, int Slice) key)
    {
        if (!_fetches.Remove(key, out var fetch)) return;
        _fetchBytes -= fetch.Bytes;
        DetachSource(fetch);
    }

    private static void DetachSource(Fetch fetch)
    {
        if (fetch.Source is { } source) source.Transfers.Uploads--;
        fetch.Source = null;
    }

    private void RunLater(long ms, Action action)
    {
        var incarnation = node.Incarnation;
        world.In(ms, () =>
        {
            if (node.Incarnation == incarnation) action();
        });
    }
}
