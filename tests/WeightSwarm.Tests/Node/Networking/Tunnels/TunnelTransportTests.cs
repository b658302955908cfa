using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Tunnels;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Gossip;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Node.Networking.Tunnels;

public sealed class TunnelTransportTests
{
    [Theory]
    [InlineData(2, true)]
    [InlineData(3, false)]
    public async Task IsMemberAsync_UnknownNode_WaitsForQueuedRecords(int peer, bool isMember)
    {
        var (rig, swarm) = (new CoreRig(), new SwarmHandle());
        using var admission = new GossipAdmissionControl(new Clock(TimeProvider.System));
        var transport = new TunnelTransport(certificate: null!, admission, connector: null!, swarm);
        swarm.Current = rig.Core.Status;

        var check = transport.IsMemberAsync(new SimKey(7, peer).Id, CancellationToken.None);
        var record = TestRecords.CreateSigned(new SimKey(7, 2), RecordKind.Node, [], new V1.Node(), 30_000);
        rig.Frame(rig.OpenLink(2), CoreRig.Push(record));
        swarm.Current = rig.Core.Status;
        while (swarm.Reader.TryRead(out var work)) Assert.IsType<SwarmHandle.QueryItem>(work).Run(rig.Core);

        Assert.Equal(isMember, await check);
    }
}
