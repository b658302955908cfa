using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Tests.Node.Networking.Manifests;

namespace WeightSwarm.Tests.Node.Storage.Replicas.Erasure;

/// <summary>The facts from which the erasure rule decides whether another node's copy is enough.</summary>
public sealed class ErasureEvidenceTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task ProvedSlice_MayBeErased_UnlessNoOtherHolderConfirmsItsCommit(bool hasCommit)
    {
        await using var rig = new ReplicaRig();
        await rig.HoldAsync(0);
        var entry = rig.Content.Entry;
        var commit = new CommitAttachment(entry.Model, new('c', 40), Hash256.Compute("files"u8), 1, 1, AddedMs: 1);
        var network = PeerHoldingsRig.CreateRig(hasCommit ? entry.Attach([commit]) : entry, PeerCopy.Good);
        network.Handle(new CoreInput.HeldSlicesReported(entry.ModelId, SliceSet.Create([0]), InPlace: false));
        network.Ticks(1_000);
        rig.Core = network.Core;

        var facts = await CollectAsync(rig);

        Assert.True(facts.IsProvedElsewhere);
        Assert.Equal(!hasCommit, ErasureRule.Permits(ErasureReason.CopiesElsewhere, facts));
    }

    [Fact]
    public async Task Proof_OfANodeThatHasDiedUnnoticed_Expires()
    {
        await using var rig = new ReplicaRig();
        await rig.HoldAsync(0);
        rig.AddPeer();
        Assert.True((await CollectAsync(rig)).IsProvedElsewhere);

        rig.PeersAnswer = false;
        Assert.True((await CollectAsync(rig)).IsProvedElsewhere);
        await rig.TickAsync(rig.Get<SwarmHandle>().Timings.ProofValidityMs + 1);

        Assert.False((await CollectAsync(rig)).IsProvedElsewhere);
    }

    private static async Task<ErasureFacts> CollectAsync(ReplicaRig rig) =>
        (await rig.Queue.InvokeAsync(stopping => rig.Get<ErasureEvidence>().CollectAsync(
            rig.Loaded, rig.Loaded.Folders[0], SliceSet.Create([0]), ErasureReason.CopiesElsewhere, stopping)))[0];
}
