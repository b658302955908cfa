using System.Net;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Tests.Simulation;

/// <summary>
/// Copies that are advertised but not served, with real cores and the default timers in virtual time.
/// </summary>
public sealed class UnservedCopyTests : IDisposable
{
    private const long Minute = 60_000, Hour = 60 * Minute, Day = 24 * Hour, SliceBytes = 64 << 20;

    private SimWorld _world = null!;
    private CatalogueEntry _model = null!;

    public void Dispose() => _world?.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void PausedCopy_IsReplacedWithinTheGracePeriod_AndCountsAgainOnceProved(bool isAnnounced)
    {
        Start(nodes: 6, copies: 5);
        var paused = _world.Nodes[_world.Oracle.GetHolders(_model.ModelId, 0).Last()];
        if (isAnnounced) paused.SetPaused(paused.Now.UnixMs);
        else paused.PauseUnannounced();

        // Without an announcement, the grace period runs from the last proof, which may be a day older.
        _world.RunFor(isAnnounced ? 71 * Hour : 40 * Hour);
        Assert.Equal((5, 5), (Rate(0).Counted, _world.CountCopies()));
        Restart(0);
        _world.RunFor(isAnnounced ? 2 * Hour : 33 * Hour);
        Assert.Equal((5, 6), (Rate(0).Counted, _world.CountCopies()));

        paused.SetPaused(0);
        _world.RunUntil(
            "the copy counts again", 2 * Minute, 1000, () => _world.Live.All(n => Rate(n.Number).Counted == 6));
        Assert.Equal((0, 0), _world.Releases.Released);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(24)]
    public void SilentIdentitiesOfTheFirstDay_MakeNoModelSafe_AndKeepNobodyFromCopying(int nodes)
    {
        Start(nodes, copies: 5, addsModel: false);
        _model = _world.AddModel(0, 0, slices: 1, SliceBytes);
        foreach (var cheat in _world.Nodes[^5..])
        {
            cheat.IsSilent = true;
            cheat.Faults.AddUndetected(_model.ModelId, 0);
            cheat.Handle(new CoreInput.HeldSlicesReported(_model.ModelId, SliceSet.All(1), InPlace: false), default);
        }

        _world.RunUntil("honest nodes have the copies", Hour, 5_000, () =>
        {
            foreach (var node in _world.Nodes[..^5].Where(node => node.GetWorstHealth() is not null))
                Assert.True(Rate(node.Number).Counted <= _world.CountCopies());
            return _world.CountCopies() >= 5;
        });
    }

    [Fact]
    public void NewCopy_InALargeNetwork_CountsEverywhereWithinAMinute_ForAFewAudits()
    {
        Start(nodes: 40, copies: 2, addsModel: false);
        _model = _world.AddModel(0, 0, slices: 1, SliceBytes);
        _world.RunUntil("a second copy exists", Hour, 1000, () => _world.CountCopies() == 2);

        _world.RunUntil("it counts", Minute, 1000, () => _world.Live.All(node => Rate(node.Number).Counted == 2));

        _world.RunFor(Hour);
        Assert.InRange(_world.Live.Sum(node => node.Core.AuditsIssued.Challenges), 1, 12);
    }

    [Fact]
    public void HoldersWithoutAPathBetweenThem_DoNotBlameEachOther()
    {
        Start(nodes: 3, copies: 3, isBehindNat: true);

        _world.RunFor(5 * Day);

        Assert.All(
            _world.Live,
            node => Assert.Equal((3, 0), (Rate(node.Number).Counted, Rate(node.Number).Conditions.Length)));
    }

    [Fact]
    public void CheckedCopyOfASleepingNode_StillCountsAfterTheObserverRestarts()
    {
        Start(nodes: 2, copies: 2);
        _world.Stop(1, hostToo: true);
        _world.RunFor(60 * Hour);

        Restart(0);

        Assert.Equal((2, ModelLossRisk.Critical), (Rate(0).Counted, Rate(0).Risk));
    }

    private ModelHealth Rate(int node) => _world.Nodes[node].GetWorstHealth()!;

    private void Restart(int node)
    {
        _world.Stop(node, hostToo: false);
        _world.Start(node);
        _world.RunFor(10 * Minute);
    }

    private void Start(int nodes, int copies, bool addsModel = true, bool isBehindNat = false)
    {
        _world = new SimWorld(1, nodes, ReplicationPolicy.Default with { Copies = copies }, trace: null)
        {
            FetchStepMs = 10_000,
            FetchTimeoutMs = long.MaxValue,
        };
        foreach (var node in _world.Nodes)
        {
            node.Disk.QuotaBytes = node.Number == 0 ? 0 : 10 * SliceBytes;
            _world.Net.SetAddress(node.Number, new IPAddress([80, (byte)(node.Number + 1), 0, 1]));
            _world.Net.Topology.BehindNat[node.Number] = isBehindNat && node.Number > 0;
            _world.Start(node.Number, node.Number == 0 ? [] : [0]);
            if (node.Number == 0) _world.PublishCharter(0, node.Id);
        }
        _world.RunFor(10 * Minute);
        if (!addsModel) return;
        _model = _world.AddModel(0, 0, slices: 1, SliceBytes);
        _world.RunFor(Hour);
        Assert.Equal(copies, _world.CountCopies());
    }
}
