using Google.Protobuf;
using Microsoft.Extensions.Logging;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>Sends the audits that the core schedules, and stores the answers that fail.</summary>
internal sealed partial class AuditAsker(
    LeafChallenger challenger, AuditLayouts layouts, SwarmInbox inbox, NodeStore store, Clock clock,
    HostFailure failure, ILogger<AuditAsker> log) : Asker<CoreOutput.AskAudit>(inbox, failure)
{
    /// <inheritdoc/>
    protected override async Task<CoreInput> JudgeAsync(CoreOutput.AskAudit ask, CancellationToken cancellation)
    {
        var verdict = await AuditAsync(ask, cancellation);
        return new CoreInput.AuditEnded(ask.Copy, ask.Nonce, verdict.Outcome, verdict.Fault);
    }

    private async Task<ReceiptVerdict> AuditAsync(CoreOutput.AskAudit ask, CancellationToken cancellation)
    {
        var copy = ask.Copy;
        if (await layouts.OfAsync(copy.Model, cancellation) is not { } layout)
            return new ReceiptVerdict(ReceiptOutcome.Unknown, 0, "the manifest is unavailable");
        var challenge = new ReceiptChallenge(ask.Nonce, copy.Model, copy.Slice, ask.Leaves);
        var (verdict, answer) = await challenger.ChallengeAsync(
            copy.Holder, challenge, layout, TimeSpan.FromMilliseconds(ask.WithinMs), cancellation);
        if (verdict.Outcome is ReceiptOutcome.Failed or ReceiptOutcome.NotHeld && answer is not null)
            Keep(copy, challenge, verdict, answer);
        return verdict;
    }

    private void Keep(CopyKey copy, ReceiptChallenge challenge, ReceiptVerdict verdict, Answer answer)
    {
        var fault = verdict.Fault.Length > 0 ? verdict.Fault : "it denies holding the slice";
        LogFault(copy.Holder.Brief, copy.Model.ToString(), copy.Slice, fault);
        store.Audits.Keep(new AuditEvidence(
            copy, clock.Now.UnixMs, fault, challenge.ToMessage().ToByteArray(), answer.ToByteArray()));
    }

    [LoggerMessage(3020, LogLevel.Warning, "{Holder} fails an audit of slice {Slice} of {Model}: {Fault}")]
    private partial void LogFault(string holder, string model, int slice, string fault);
}
