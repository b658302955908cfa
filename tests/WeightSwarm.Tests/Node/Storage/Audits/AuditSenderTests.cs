using Microsoft.Extensions.Logging.Abstractions;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Audits;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Node.Storage.Audits;

/// <summary>The proofs for a release also count towards the erasure of the trash, so they must be as strict.</summary>
public sealed class AuditSenderTests : IAsyncLifetime
{
    private readonly ChallengedHolder _holder = new();

    public async ValueTask InitializeAsync() => await _holder.StartAsync();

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
        var proved = await node.Queue.InvokeAsync(
            stopping => proofs.ProveAsync(node.Content.Entry, SliceSet.Create([copy.Slice]), stopping));
        var view = await node.Get<SwarmHandle>().GetViewAsync(CancellationToken.None);
        return (proofs.IsSampled(view!, node.Content.Entry, copy.Slice), !proved.IsEmpty);
    }
}
