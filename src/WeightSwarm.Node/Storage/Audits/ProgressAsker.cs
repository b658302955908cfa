using Microsoft.Extensions.Logging;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>Challenges claimants to prove the progress that they report.</summary>
internal sealed partial class ProgressAsker(
    ChallengeExchange exchange, AuditLayouts layouts, SwarmInbox inbox, HostFailure failure,
    ILogger<ProgressAsker> log) : Asker<CoreOutput.AskProgress>(inbox, failure)
{
    private readonly EcdsaVerifier _verifier = new();
    private readonly SwarmInbox _inbox = inbox;

    /// <inheritdoc/>
    protected override async Task<CoreInput> JudgeAsync(CoreOutput.AskProgress ask, CancellationToken cancellation)
    {
        var verdict = await ChallengeAsync(ask, cancellation);
        if (verdict.Outcome == ReceiptOutcome.Failed)
            LogFault(ask.Claim.Holder.Brief, ask.Claim.Slice, ask.Claim.Model.ToString(), verdict.Fault);
        return new CoreInput.ProgressEnded(ask.Claim, ask.Nonce, verdict.Outcome, verdict.Fault);
    }

    private async Task<ReceiptVerdict> ChallengeAsync(CoreOutput.AskProgress ask, CancellationToken cancellation)
    {
        var claim = ask.Claim;
        if (await layouts.OfAsync(claim.Model, cancellation) is not { } layout)
            return new ReceiptVerdict(ReceiptOutcome.Unknown, 0, "the manifest is unavailable");
        var challenge = new ProgressChallenge(ask.Nonce, claim.Model, claim.Slice, ask.Parts);
        var (answer, _) = await exchange.AskAsync(claim.Holder, ask.Nonce, challenge.ToMessage(),
            TimeSpan.FromMilliseconds(ask.WithinMs), cancellation);
        if (answer is null) return new ReceiptVerdict(ReceiptOutcome.Offline, 0, "");
        if (await _inbox.AskAsync(core => core?.Network, cancellation) is not { } network)
            return new ReceiptVerdict(ReceiptOutcome.Offline, 0, "");
        return ProgressAnswer.Judge(answer, claim.Holder, network, _verifier, challenge, layout);
    }

    [LoggerMessage(3060, LogLevel.Warning,
        "{Claimant} claims to be fetching slice {Slice} of {Model} but sent an invalid proof: {Fault}")]
    private partial void LogFault(string claimant, int slice, string model, string fault);
}
