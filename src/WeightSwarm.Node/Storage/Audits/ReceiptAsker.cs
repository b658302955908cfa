using Microsoft.Extensions.Logging;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>Requests the proofs of possession that this node needs before it releases a replica.</summary>
internal sealed partial class ReceiptAsker(
    CustodyTable custody, LeafChallenger challenger, SwarmInbox inbox, HostFailure failure, ILogger<ReceiptAsker> log)
    : Asker<CoreOutput.AskReceipt>(inbox, failure)
{
    /// <summary>Number of leaves in each proof.</summary>
    public const int LeavesShown = 3;

    /// <inheritdoc/>
    protected override async Task<CoreInput> JudgeAsync(CoreOutput.AskReceipt ask, CancellationToken cancellation)
    {
        var verdict = await ChallengeAsync(ask, cancellation);
        if (verdict.Fault.Length > 0) LogFault(ask.Holder.Brief, ask.Slice, verdict.Fault);
        return new CoreInput.ReceiptArrived(
            ask.Holder, ask.Model, ask.Slice, ask.Nonce, verdict.Outcome, verdict.TicketMs);
    }

    private async Task<ReceiptVerdict> ChallengeAsync(CoreOutput.AskReceipt ask, CancellationToken cancellation)
    {
        if (custody.ContentOf(ask.Model) is not { } content)
            return new ReceiptVerdict(ReceiptOutcome.Unknown, 0, "the manifest is not stored locally");
        var challenge = new ReceiptChallenge(ask.Nonce, ask.Model, ask.Slice, LeavesShown);
        var (verdict, _) = await challenger.ChallengeAsync(
            ask.Holder, challenge, SliceLeaves.Of(content.Manifest, content.Entry),
            TimeSpan.FromMilliseconds(ask.WithinMs), cancellation);
        return verdict;
    }

    [LoggerMessage(3010, LogLevel.Information, "{Holder} gave no valid proof of possession for slice {Slice}: {Fault}")]
    private partial void LogFault(string holder, int slice, string fault);
}
