using System.Collections.Immutable;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Simulation.Hostile;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.IntegrationTests.Twins;

/// <summary>A testbed of simulated nodes.</summary>
internal sealed class SimulatedStage : IPlannerStage
{
    private const long MaxMs = 5 * 60_000;

    private readonly SimWorld _world;
    private readonly int _stranger;
    private Core.Content.Models.Entry? _entry;

    public SimulatedStage(int nodes, ulong seed)
        : this(nodes, seed, TwinSetting.Slices, TwinLinks.Bad)
    {
    }

    public SimulatedStage(int nodes, ulong seed, int slices, TwinLinks links)
    {
        (_stranger, Slices) = (nodes, slices);
        _world = new SimWorld(seed, nodes + 1, TwinSetting.Policy, null)
        {
            UpBytesPerSecond = links.StreamBytesPerSecond,
            DownBytesPerSecond = links.StreamBytesPerSecond,
            // Real nodes fetch pieces one by one, simulated ones concurrently. Small pieces let their claims report
            // progress.
            PieceBytes = 1 << 16,
        };
        _world.Net.LatencyOf = TwinSetting.LatencyMs;
        _world.Net.LostPerThousand = links.LostPerThousand;
        foreach (var node in _world.Nodes) node.Disk.QuotaBytes = TwinSetting.DonatedBytes;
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
        if (_entry is null) _entry = _world.AddModel(node, 1, Slices, TwinSetting.SliceBytes, copies);
        else _world.HoldInPlace(node, _entry);
        return Task.CompletedTask;
    }

    public Task CutAsync(Func<int, int> sideOf)
    {
        _world.Net.Cut(sideOf);
        return Task.CompletedTask;
    }

    public Task FloodAsync(int victim)
    {
        var garbage = new GarbageFrames(_world, _world.Seed);
        _ = new Stranger(_world, _stranger, victim, TwinSetting.FloodBytesPerSecond, garbage.Forged);
        return Task.CompletedTask;
    }

    public Task DonateAsync(int node, long bytes)
    {
        _world.Nodes[node].Disk.QuotaBytes = bytes;
        _world.Nodes[node].Transfers.TellRoom();
        return Task.CompletedTask;
    }

    public Task<TwinSight> LookAsync(int node)
    {
        var seer = _world.Nodes[node];
        var others = _world.Nodes.Where(o => o != seer && seer.Core.Nodes.ContainsKey(o.Id)).ToList();
        return Task.FromResult(new TwinSight(
            others.Where(o => IsPresent(seer, o)).Select(o => o.Number).ToHashSet(),
            seer.WorstHealth() is { } health ? health.Online : -1,
            seer.Core.Held.Values.Sum(s => s.Count), seer.Core.Fetching.Values.Sum(s => s.Count),
            seer.Core.Bans.Count(),
            others.ToDictionary(o => o.Number, o => (long)seer.Core.Nodes[o.Id].DonatedBytes)));
    }

    /// <summary>Uses the same definition of online as the <c>peers</c> command.</summary>
    private static bool IsPresent(SimNode seer, SimNode other) =>
        seer.Core.View?.Nodes.GetValueOrDefault(other.Id)?.GetAbsentMs(seer.Now) <= TwinSetting.Policy.Timings.OnlineMs;

    public Task<long> SentAsync(int node) => Task.FromResult(_world.Metrics.BytesOf(node));

    public async Task UntilAsync(string what, Func<Task<bool>> condition)
    {
        for (var began = _world.NowMs; !await condition(); _world.RunFor(StepMs))
            Assert.True(_world.NowMs - began < MaxMs, $"the simulation timed out waiting for {what}");
    }

    public ValueTask DisposeAsync()
    {
        _world.Dispose();
        return ValueTask.CompletedTask;
    }

    public int Nodes => _stranger;

    public int Slices { get; }

    private Entry Added => _entry ?? throw new InvalidOperationException("no model was added");

    public Task WantAsync(int copies)
    {
        _entry = Added with { Copies = copies };
        _world.Catalogue(0, _world.Founder, Added);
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
        drained.Describe(draining: true);
        var held = SliceSet.Create(drained.Disk.Intact.Keys.Select(key => key.Slice));
        drained.Handle(new CoreInput.ReleaseDemanded(
        [
            new ReleaseDemand("donation", ReleaseReason.Drain, long.MaxValue, null,
                ImmutableSortedDictionary<Hash256, SliceSet>.Empty.Add(model, held)),
        ]), EventKind.Start);
        return Task.CompletedTask;
    }

    public Task LieAsync(int node)
    {
        var liar = _world.Nodes[node];
        foreach (var (model, slice) in liar.Disk.Intact.Keys.ToList())
        {
            liar.Faults.Hide(model, slice);
            liar.Disk.Intact.Remove((model, slice));
        }
        return Task.CompletedTask;
    }

    public Task<TwinCopies?> CopiesAsync()
    {
        var model = Added.ModelId;
        var said = _world.Live.SelectMany(node => (node.Core.Held.GetValueOrDefault(model) ?? SliceSet.Empty).Slices
            .Select(slice => (node.Number, slice)));
        return Task.FromResult<TwinCopies?>(
            TwinCopies.Of(Slices, said, (node, slice) => _world.Nodes[node].Disk.Has(model, slice)));
    }

    public Task<IReadOnlySet<(int Holder, int Slice)>> DistrustedAsync(int node) =>
        Task.FromResult<IReadOnlySet<(int, int)>>(_world.Nodes[node].Core.Audits.Failed.Keys
            .Select(copy => (_world.NodeOf(copy.Holder).Number, copy.Slice)).ToHashSet());

    public Task<(int Slices, int Unproven)> TrashAsync() =>
        Task.FromResult((_world.Live.Sum(node => node.Disk.Trash.Count), _world.Releases.Given.Unproven));
}
