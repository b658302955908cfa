using System.Net;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Planning.Alerts;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Tests.Simulation;

/// <summary>Stop notices, with the default timers. Nodes with odd numbers are behind NAT.</summary>
public sealed class CleanStopTests : IDisposable
{
    private const long Second = 1_000, Minute = 60 * Second, GiB = 1L << 30;

    private SimWorld _world = null!;

    public void Dispose() => _world?.Dispose();

    [Theory]
    [InlineData(2, 1)]
    [InlineData(24, 1)]
    [InlineData(24, 2)]
    public void StoppedNode_IsOfflineEverywhere_UntilEachRestart(int nodes, int stopped)
    {
        Start(nodes);
        for (var round = 0; round < 10; round++)
        {
            Stop(stopped);
            _world.RunFor(3 * Second);
            Assert.Equal(0, CountShowingOnline(stopped));
            var observer = _world.Nodes[0];
            Assert.Equal(nodes == 2, observer.Core.GetReachability(observer.Now)!.HaveOthersStopped);

            _world.Start(stopped, 0);
            _world.RunFor(5 * Second);
            Assert.Equal(nodes, CountShowingOnline(stopped));
        }
    }

    [Fact]
    public void OnlyNodeWithOpenPorts_IsOnlineOnceItIsDialledAgain()
    {
        Start(nodes: 2);
        Stop(0);
        _world.RunFor(3 * Second);
        Assert.Equal(0, CountShowingOnline(0));

        _world.Start(0);
        _world.RunUntil("it is online", 30 * Second, Second, () => CountShowingOnline(0) == 2);
    }

    [Fact]
    public void Notice_IsRetracted_ByANodeThatLostItsDatabase()
    {
        Start(nodes: 24);
        Stop(1);
        _world.Nodes[1].LoseStore();

        _world.Start(1, 0);
        _world.RunFor(10 * Second);

        Assert.Equal(24, CountShowingOnline(1));
    }

    [Fact]
    public void Notice_StartsNoRepairOrAlert_AndLastsUntilTheFailureIsDetected()
    {
        Start(nodes: 3);
        _world.AddModel(1, 0, slices: 1, GiB);
        _world.RunUntil("it is copied", 60 * Minute, Minute, () => _world.GetMinCopies() == 2);
        _world.RunFor(2 * Minute);
        var (observer, fetches) = (_world.Nodes[0], _world.Metrics.FetchesStarted);

        Stop(1);
        _world.RunFor(2 * Minute);

        Assert.Null(observer.Core.View!.Nodes[_world.Nodes[1].Id].AbsentSinceMs);
        Assert.Equal(fetches, _world.Metrics.FetchesStarted);
        var alerts = new AlertEvaluator(observer.Core.GetReachability(observer.Now)!);
        Assert.DoesNotContain(alerts.FindModelsAtRisk(), model => model.State == AlertState.Due);
        for (var minute = 0; minute < 60; minute++)
        {
            _world.RunFor(Minute);
            Assert.Equal(0, CountShowingOnline(1));
        }
        Assert.Empty(observer.Core.Stopped);
    }

    [Fact]
    public void Notice_AboutAnotherNode_IsIgnored()
    {
        Start(nodes: 4);
        var (author, subject) = (_world.Nodes[2], _world.Nodes[1].Id.Hash.ToArray());

        var notice = RecordEnvelopeCodec.Write(
            new SimKey(_world.Seed, author.Number), _world.Network, RecordKind.Observation, subject,
            new V1.Observation { Stopped = true }, (ulong)author.Now.UnixMs, author.Now.UnixMs, Minute);
        author.Handle(new CoreInput.RecordPublishRequested(notice), default);
        _world.RunFor(3 * Second);

        var observer = _world.Nodes[3].Core;
        Assert.NotNull(observer.FindRecord(RecordKey.Create(author.Id, RecordKind.Observation, subject)));
        Assert.Empty(observer.Stopped);
    }

    private void Start(int nodes)
    {
        _world = new SimWorld(1, nodes, ReplicationPolicy.Default with { Copies = 2 }, trace: null)
        {
            PieceBytes = 16 << 20,
        };
        foreach (var node in _world.Nodes)
        {
            node.Disk.QuotaBytes = 99 * GiB;
            _world.Net.SetAddress(node.Number, new IPAddress([80, (byte)(node.Number + 1), 0, 1]));
            _world.Net.Topology.BehindNat[node.Number] = node.Number % 2 == 1;
            _world.Start(node.Number, node.Number == 0 ? [] : [0]);
            if (node.Number == 0) _world.PublishCharter(0);
        }
        _world.RunFor(20 * Minute);
    }

    private void Stop(int number)
    {
        _world.Nodes[number].Handle(new CoreInput.ShutdownStarted(), default);
        _world.RunFor(Second / 2);
        _world.Stop(number, hostToo: false);
    }

    private int CountShowingOnline(int number) => _world.Nodes.Count(
        node => node.Up && node.Core.GetReachability(node.Now)!.IsOnline(_world.Nodes[number].Id));
}
