using System.Net;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using static WeightSwarm.Tests.Core.Gossip.CoreRig;

namespace WeightSwarm.Tests.Core.Gossip;

public sealed class PeerVersionTests
{
    private readonly CoreRig _rig = new(drill: false);

    public PeerVersionTests() => _rig.Publish(ReplicationPolicy.Default with { IsPrivate = true });

    [Fact]
    public void HelloFromBefore06_ClosesTheStream_WithoutAPenalty()
    {
        var (session, hello) = (_rig.Open(2).Session, Hello());
        hello.Hello.KeepsCommits = false;

        var outputs = _rig.Frame(session, hello);

        Assert.Equal("versions before 0.6 are not supported", GetCloseReason(outputs, session));
        Assert.Empty(GetFramesTo(outputs, session));
        Assert.Empty(_rig.Core.Violations);
    }

    /// <summary>Version 0.7 withholds records from a node that lacks one of these, or reports it as outdated.</summary>
    [Fact]
    public void Node_DeclaresEverythingThatVersion07LooksFor()
    {
        var self = new AdvertisedNodeInfo([(IPAddress.Loopback, 7000, 7001)], "", "", false, "0.8.0", _rig.Now.UnixMs);
        _rig.Handle(new CoreInput.NodeDescriptionChanged(self with { UsesRelays = true }));
        _rig.Handle(new CoreInput.StartupLoadCompleted());
        _rig.Ticks(1_000);
        var session = _rig.Open(2).Session;

        var hello = GetFramesTo(_rig.Frame(session, Hello()), session)[0].Hello;
        var node = _rig.Core.Records.Single(record => record.Kind == RecordKind.Node).GetBody(V1.Node.Parser);

        Assert.Equal((true, true, true), (hello.KeepsCatalogue, hello.KeepsCommits, hello.ScalesLimits));
        Assert.Equal((true, true), (node.KeepsPrivate, node.UsesRelays));
    }

    [Fact]
    public void ReconciliationWithAScope_IsIgnored()
    {
        var session = _rig.OpenEstablished(2);

        var outputs = _rig.Frame(session, new V1.Frame { Reconcile = new V1.Reconcile { Session = 1, Scope = 2 } });

        Assert.Empty(GetFramesTo(outputs, session));
        Assert.Null(GetCloseReason(outputs, session));
    }
}
