using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Simulation.World;

/// <summary>
/// Observes every disk and accepted record, and fails the run at the first broken invariant. There is no sampling: each
/// invariant is checked at exactly the events that could break it. Failure messages start with these labels: <list
/// type="bullet"> <item>I1 and I2, on every release: no slice is lost and the replica target is still met
/// (<see cref="Releases.Release"/>).</item> <item>I3, on every holding that a node signs or renews: each slice is
/// intact and not suspect. A slice damaged by a fault is exempt until its node detects that.</item> <item>I4, on every
/// accepted record: no register is rolled back, and no record is expired or from another network.</item> <item>I5, on
/// every frame (size), disk or fetch change (bytes, fetches) and non-idle tick (streams).</item> <item>I6, on every
/// fetch and release: by construction, a node acts only on its own core's outputs.</item> <item>I7: see
/// <see cref="IdleSourceOracle"/>.</item> </list>
/// </summary>
internal sealed class Oracle
{
    private const int MaxPeers = 96, MaxFetches = 64;
    private const long ExpiryToleranceMs = 2 * 10 * 60_000;

    private readonly SimWorld _world;
    // Sequence numbers by node and register; 0 if none yet.
    private readonly ulong[][] _seqs;
    private readonly Dictionary<(Hash256, int), SortedSet<int>> _holders = [];
    // Lease end by author and short id, in Unix milliseconds on the author's clock.
    private readonly Dictionary<(NodeId, ulong), long> _renewedUntil = [];

    public Oracle(SimWorld world)
    {
        _world = world;
        _seqs = [.. world.Nodes.Select(_ => Array.Empty<ulong>())];
        foreach (var node in world.Nodes)
            node.Disk.Intact.Changed = (model, slice, present) => OnDiskChanged(node, model, slice, present);
    }

    /// <summary>Returns the nodes, running or not, that have an intact replica, in ascending order.</summary>
    public IReadOnlyCollection<int> GetHolders(Hash256 model, int slice) =>
        _holders.TryGetValue((model, slice), out var holders) ? holders : [];

    /// <summary>Counts a slice's intact replicas on running nodes, or on all disks.</summary>
    public int CountCopies(Hash256 model, int slice, bool upOnly = true)
    {
        if (!_holders.TryGetValue((model, slice), out var holders)) return 0;
        if (!upOnly) return holders.Count;
        var copies = 0;
        foreach (var holder in holders)
            if (_world.Nodes[holder].Up)
                copies++;
        return copies;
    }

    /// <summary>Called for every record that a node accepts.</summary>
    public Action<SimNode, Record>? RecordAccepted { get; set; }

    public void OnAccepted(SimNode node, Record record)
    {
        RecordAccepted?.Invoke(node, record);
        CheckMonotonic(node, record);
        // A record from before a restore that returns from the network does not describe the current disk.
        var isOwn = record.Author == node.Id && !(node.Faults.HasOldRecords && record.IssuedMs < node.StartedUnixMs);
        if (isOwn && record.Kind == RecordKind.Holding) CheckHolding(node, record);
        if (isOwn && record.Kind == RecordKind.Renewal) OnRenewed(node, record);
    }

    private void OnRenewed(SimNode node, Record renewal)
    {
        foreach (var shortId in LeaseRenewalCodec.GetListedIds(renewal))
        {
            var key = (renewal.Author, shortId);
            _renewedUntil[key] = Math.Max(GetExpiryMs(renewal), _renewedUntil.GetValueOrDefault(key));
            if (node.Core.FindRecordByShortId(shortId) is { Kind: RecordKind.Holding } holding)
                CheckHolding(node, holding);
        }
    }

    private static long GetExpiryMs(Record record) => record.IssuedMs + record.TtlMs;

    /// <summary>I5: checks that the number of streams is bounded.</summary>
    public static void AfterTick(SimNode node)
    {
        var peers = node.Core.SessionCount;
        if (peers > MaxPeers) throw new ScenarioFailedException($"I5: node {node.Number} has {peers} streams");
    }

    /// <summary>I5: checks that disk usage and the number of fetches are bounded.</summary>
    public static void CheckBounds(SimNode node)
    {
        if (node.Disk.UsedBytes > Math.Max(node.Disk.QuotaBytes, node.Disk.MaxBytes))
            throw new ScenarioFailedException(
                $"I5: node {node.Number} uses {node.Disk.UsedBytes} of {node.Disk.QuotaBytes} bytes");
        if (node.Transfers.Count > MaxFetches)
            throw new ScenarioFailedException($"I5: node {node.Number} has {node.Transfers.Count} fetches in progress");
    }

    /// <summary>Returns the highest sequence number the node has accepted from an author, across restarts.</summary>
    public ulong GetHighestSeq(int node, NodeId author) =>
        _seqs[node].Where((seq, number) => seq > 0 && _world.Registers[number].Author == author)
            .DefaultIfEmpty().Max();

    private void OnDiskChanged(SimNode node, Hash256 model, int slice, bool present)
    {
        if (!_holders.TryGetValue((model, slice), out var holders)) _holders.Add((model, slice), holders = []);
        if (present) holders.Add(node.Number);
        else holders.Remove(node.Number);
        _world.Repairs.Update(model, slice);
    }

    /// <summary>I3: every advertised slice is intact on disk, unless the damage is still undetected.</summary>
    private static void CheckHolding(SimNode node, Record record)
    {
        var model = RecordBodyCodec.GetModel(record);
        var advertised = SliceSet.FromBitmap(RecordBodyCodec.ReadHolding(record).Verified.Span, 1 << 16);
        foreach (var slice in advertised.Slices)
            if (node.Disk.Suspect.Contains((model, slice)))
                throw new ScenarioFailedException(
                    $"I3: node {node.Number} advertises suspect slice {slice} without re-verifying it");
            else if (!node.Disk.Has(model, slice) && !node.Faults.IsUndetected(model, slice))
                throw new ScenarioFailedException(
                    $"I3: node {node.Number} advertises slice {slice}, which its disk does not have");
    }

    /// <summary>
    /// I4: no register is rolled back, even after its record was deleted, and no record is accepted long after its
    /// lease ends. The protocol's one exception is a sequence number from a clock that was ahead.
    /// </summary>
    private void CheckMonotonic(SimNode node, Record record)
    {
        ref var seq = ref _world.Registers.GetSlot(ref _seqs[node.Number], record.Key);
        var isMisdated = seq > (ulong)(node.Now.UnixMs + _world.Timings.ClockSkewMs);
        if (record.Seq < seq && !isMisdated && !node.Faults.MayForget(record.Key))
            throw new ScenarioFailedException(
                $"I4: node {node.Number} accepts {TraceFormatter.Format(_world, record)} after seq " +
                $"{seq % 1_000_000_000}");
        // A fast clock does not expire records early, because peers report their own time.
        var nowMs = Math.Min(node.Now.UnixMs, SimWorld.EpochUnixMs + _world.NowMs);
        if (GetExpiryMs(record) + ExpiryToleranceMs < nowMs &&
            _renewedUntil.GetValueOrDefault((record.Author, record.Id.Prefix)) + ExpiryToleranceMs < nowMs)
            throw new ScenarioFailedException(
                $"I4: node {node.Number} accepts {TraceFormatter.Format(_world, record)}, whose lease has expired");
        seq = record.Seq;
    }
}
