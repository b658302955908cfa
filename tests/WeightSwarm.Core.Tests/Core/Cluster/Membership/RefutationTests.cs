using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Gossip;
using WeightSwarm.Tests.Core.Protocol.Records;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Core.Cluster.Membership;

/// <summary>A node reported as down refutes it, and the refutation can arrive before the down votes.</summary>
public sealed class RefutationTests
{
    private static readonly int[] _monitors = [3, 4, 5, 6];
    private readonly CoreRig _bench = new();
    private readonly SessionId _link;
    private readonly NodeId _subject = new SimKey(7, 9).Id;

    public RefutationTests()
    {
        _link = _bench.OpenLink(2);
        foreach (var node in (int[])[.. _monitors, 9])
            _bench.Frame(_link, CoreRig.Push(_bench.NodeRecord(node, 1, CoreRig.GetPeerAddress(node))));
        _bench.Ticks(1_000);
    }

    private Record CreateDownVote(int monitor, long issuedMs) => TestRecords.CreateSigned(
        new SimKey(7, monitor), RecordKind.Observation, _subject.Hash.ToArray(),
        new V1.Observation { Down = true, SinceMs = (ulong)issuedMs - 100 }, 30_000, (ulong)issuedMs, issuedMs);

    private void Push(Record record)
    {
        _bench.Wait(20);
        _bench.Frame(_link, CoreRig.Push(record));
    }

    [Fact]
    public void Votes_ArrivingAfterTheirRefutation_DoNotCount()
    {
        var cast = _bench.Now.UnixMs;
        _bench.Wait(TimingProfile.Drill.ProbeMs / 2);
        Push(_bench.NodeRecord(9, 2));
        foreach (var monitor in _monitors) Push(CreateDownVote(monitor, cast + 10));
        Assert.Null(_bench.Core.GetAbsentSinceMs(_subject));
    }

    [Fact]
    public void Votes_NewerThanLastNodeRecord_Count()
    {
        Push(_bench.NodeRecord(9, 2));
        foreach (var monitor in _monitors) Push(CreateDownVote(monitor, _bench.Now.UnixMs));
        Assert.NotNull(_bench.Core.GetAbsentSinceMs(_subject));
    }

    /// <summary>Otherwise a node whose clock is ahead would count as alive for minutes after it died.</summary>
    [Fact]
    public void Votes_TimestampedLongBeforeLastNodeRecord_Count()
    {
        var cast = _bench.Now.UnixMs;
        _bench.Wait(TimingProfile.Drill.ProbeMs);
        Push(_bench.NodeRecord(9, 2));
        foreach (var monitor in _monitors) Push(CreateDownVote(monitor, cast));
        Assert.NotNull(_bench.Core.GetAbsentSinceMs(_subject));
    }
}
