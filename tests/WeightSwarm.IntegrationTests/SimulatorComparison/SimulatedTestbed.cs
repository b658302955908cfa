using System.Collections.Immutable;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Simulation.Hostile;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.IntegrationTests.SimulatorComparison;

/// <summary>A testbed of simulated nodes.</summary>
internal sealed class SimulatedTestbed : IPlannerTestbed
{
    private const long MaxMs = 5 * 60_000;

    private readonly SimWorld _world;
    private readonly int _attacker;
    private Core.Content.Models.CatalogueEntry? _entry;

    public SimulatedTestbed(int nodes, ulong seed)
        : this(nodes, seed, TestbedSettings.Slices, LinkQuality.Bad)
    {
    }

    public SimulatedTestbed(int nodes, ulong seed, int slices, LinkQuality links)
    {
        (_attacker, Slices) = (nodes, slices);
        _world = new SimWorld(seed, nodes + 1, TestbedSettings.Policy, null)
        {
            UpBytesPerSecond = links.StreamBytesPerSecond,
            DownBytesPerSecond = links.StreamBytesPerSecond,
            // Real nodes fetch pieces one by one, simulated ones concurrently. Small pieces let their claims report
            // progress.
            PieceBytes = 1 << 16,
        };
        _world.Net.PairLatency = TestbedSettings.GetLatencyMs;
        _world.Net.LostPerThousand = links.LostPerThousand;
        foreach (var node in _world.Nodes) node.Disk.QuotaBytes = TestbedSettings.DonatedBytes;
    }

    /// <summary>Interval between condition checks, in ms.</summary>
    public long StepMs { get; init; } = 10;

    public long NowMs => _world.NowMs;

    public Task JoinAsync(int node)
    {
        if (node > 0) _world.Start(node, 0);
        else
        {
            _world.Start(0);
            _world.PublishCharter(0);
        }
        return Task.CompletedTask;
    }

    public Task AddAsync(int node, int copies = 0)
    {
        if (_entry is null) _entry = _world.AddModel(node, 1, Slices, TestbedSettings.SliceBytes, copies);
        else _world.HoldInPlace(node, _entry);
        return Task.CompletedTask;
    }

    public Task PartitionAsync(Func<int, int> sideOf)
    {
        _world.Net.Partition(sideOf);
        return Task.CompletedTask;
    }

    public Task FloodAsync(int victim)
    {
        var garbage = new GarbageFrames(_world, _world.Seed);
        _ = new FloodingPeer(_world, _attacker, victim, TestbedSettings.FloodBytesPerSecond, garbage.CreateForged);
        return Task.CompletedTask;
    }

    public Task DonateAsync(int node, long bytes)
    {
        _world.Nodes[node].Disk.QuotaBytes = bytes;
        _world.Nodes[node].Transfers.ReportCapacity();
        return Task.CompletedTask;
    }

    public Task<ObservedNodeState> GetViewAsync(int node)
    {
        var observer = _world.Nodes[node];
        var others = _world.Nodes.Where(o => o != observer && observer.Core.Nodes.ContainsKey(o.Id)).ToList();
        return Task.FromResult(new ObservedNodeState(
            others.Where(o => IsOnline(observer, o)).Select(o => o.Number).ToHashSet(),
            observer.GetWorstHealth() is { } health ? health.Online : -1,
            observer.Core.Held.Values.Sum(s => s.Count), observer.Core.Fetching.Values.Sum(s => s.Count),
            observer.Core.Bans.Count(),
            others.ToDictionary(o => o.Number, o => (long)observer.Core.Nodes[o.Id].DonatedBytes)));
    }

    /// <summary>Uses the same definition of online as the <c>peers</c> command.</summary>
    private static bool IsOnline(SimNode observer, SimNode other) =>
        observer.Core.View?.Nodes.GetValueOrDefault(other.Id)?.GetAbsentMs(
            observer.Now) <= TestbedSettings.Policy.Timings.OnlineMs;

    public Task<long> GetSentBytesAsync(int node) => Task.FromResult(_world.Metrics.GetSentBytes(node));

    public async Task UntilAsync(string what, Func<Task<bool>> condition)
    {
        for (var started = _world.NowMs; !await condition(); _world.RunFor(StepMs))
            if (_world.NowMs - started >= MaxMs)
                Assert.Fail(
                    $"the simulation timed out waiting for {what}\n{string.Join('\n', _world.Live.Select(Describe))}");
    }

    private static string Describe(SimNode node) =>
        $"node {node.Number} knows {node.Core.Nodes.Count} nodes and has {node.Core.Peers.Count()} peers; " +
        $"{node.Core.DegradedReason}; {string.Join("; ", node.Core.Plan.Steps.Select(step => step.Reason).Distinct())}";

    public ValueTask DisposeAsync()
    {
        _world.Dispose();
        return ValueTask.CompletedTask;
    }

    public int Nodes => _attacker;

    public int Slices { get; }

    private CatalogueEntry Added => _entry ?? throw new InvalidOperationException("no model was added");

    public Task SetTargetCopiesAsync(int copies)
    {
        _entry = Added with { Copies = copies };
        _world.PublishEntry(0, _world.Founder, Added);
        return Task.CompletedTask;
    }

    public Task KillAsync(IReadOnlyCollection<int> nodes)
    {
        foreach (var node in nodes) _world.Stop(node, hostToo: false);
        return Task.CompletedTask;
    }

    /// <summary>Gives the core the same input as the daemon does for the drain command.</summary>
    public Task DrainAsync(int node)
    {
        var (drained, model) = (_world.Nodes[node], Added.ModelId);
        drained.UpdateDescription(draining: true);
        var held = SliceSet.Create(drained.Disk.Intact.Keys.Select(key => key.Slice));
        drained.Handle(new CoreInput.FreeUpSpaceRequestsChanged(
        [
            new FreeUpSpaceRequest("donation", ReleaseReason.Drain, long.MaxValue, null,
                ImmutableSortedDictionary<Hash256, SliceSet>.Empty.Add(model, held)),
        ]), EventKind.Start);
        return Task.CompletedTask;
    }

    public Task LoseDataSilentlyAsync(int node)
    {
        var liar = _world.Nodes[node];
        foreach (var (model, slice) in liar.Disk.Intact.Keys.ToList())
        {
            liar.Faults.AddUndetected(model, slice);
            liar.Disk.Intact.Remove((model, slice));
        }
        return Task.CompletedTask;
    }

    public Task<ReplicaSnapshot?> GetCopiesAsync()
    {
        var model = Added.ModelId;
        var reported = _world.Live.SelectMany(node => (node.Core.Held.GetValueOrDefault(model) ?? SliceSet.Empty).Slices
            .Select(slice => (node.Number, slice)));
        return Task.FromResult<ReplicaSnapshot?>(
            ReplicaSnapshot.From(Slices, reported, (node, slice) => _world.Nodes[node].Disk.Has(model, slice)));
    }

    public Task<IReadOnlySet<(int Holder, int Slice)>> GetDistrustedAsync(int node) =>
        Task.FromResult<IReadOnlySet<(int, int)>>(_world.Nodes[node].Core.Audits.Failed.Keys
            .Select(copy => (_world.GetNode(copy.Holder).Number, copy.Slice)).ToHashSet());

    public Task<(int Slices, int Unproven)> CountTrashAsync() =>
        Task.FromResult((_world.Live.Sum(node => node.Disk.Trash.Count), _world.Releases.Released.Unproven));
}
