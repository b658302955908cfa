using Microsoft.Extensions.Logging.Abstractions;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Audits;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Node.Networking.Manifests;

namespace WeightSwarm.Tests.Node.Storage.Audits;

/// <summary>The proofs for a release also count towards the erasure of the trash, so they must be as strict.</summary>
public sealed class AuditSenderTests : IAsyncLifetime
{
    private readonly ChallengedHolder _holder = new();

    public async ValueTask InitializeAsync() => await _holder.StartAsync(PeerCopy.Good);

    public ValueTask DisposeAsync() => _holder.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task ValidProof_CountsAsFull_OnlyIfEveryPieceWasProved(bool needsEveryPiece) =>
        Assert.Equal((true, needsEveryPiece), await ChallengeAsync(needsEveryPiece));

    [Theory]
    [InlineData("a corrupt sample")]
    [InlineData("a corrupt piece")]
    [InlineData("an announced release")]
    public async Task Proof_WithAFlaw_DoesNotCount(string flaw)
    {
        if (flaw == "a corrupt sample") _holder.IsCorrupt = _ => true;
        else if (flaw == "a corrupt piece") _holder.Node.PeersHaveBadPieces = true;
        else _holder.TicketMs = 1;

        Assert.Equal((false, false), await ChallengeAsync(needsEveryPiece: true));
    }

    private async Task<(bool IsSampled, bool IsProved)> ChallengeAsync(bool needsEveryPiece)
    {
        var (node, copy) = (_holder.Node, _holder.Copy);
        var (proofs, outcomes) = (node.Get<CopyProofs>(), new SwarmHandle());
        using var sender = new AuditSender(
            _holder.Challenger, node.Get<ICopyChallenger>(), outcomes, node.Store, proofs, node.Get<DaemonOptions>(),
            node.Get<Clock>(), NullLogger<AuditSender>.Instance);
        await sender.StartAsync(CancellationToken.None);
        sender.Enqueue(
            new CoreOutput.PossessionChallengeRequest(copy.Holder, copy.Model, copy.Slice, new Nonce(1), 60_000)
            {
                NeedsEveryPiece = needsEveryPiece,
            });
        await node.WaitUntilAsync(() => outcomes.Reader.TryRead(out _), "the outcome");
        await sender.StopAsync(CancellationToken.None);

        // Only what the sender has recorded may count.
        node.PeersAnswer = false;
        var isProved = await IsProvedAsync();
        // A sample counts only together with that of a second holder.
        var view = await node.Get<SwarmHandle>().GetViewAsync(CancellationToken.None);
        var second = view!.Find(copy.Model)!.Holders.Single(holder => holder.Node != copy.Holder);
        proofs.Record(copy with { Holder = second.Node }, isFull: false);
        return (await IsProvedAsync(), isProved);

        Task<bool> IsProvedAsync() => node.Queue.InvokeAsync(async stopping =>
            !(await proofs.ProveAsync(node.Content.Entry, SliceSet.Create([copy.Slice]), stopping)).IsEmpty);
    }
}
