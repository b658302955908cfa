using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>Challenges a node with a fetch claim to prove the download progress that it reports.</summary>
internal sealed partial class DownloadProofRequester(
    AuditMessageExchange exchange, MerkleLeafMapCache layouts, SwarmHandle swarm,
    ILogger<DownloadProofRequester> log)
    : AuditSenderLoop<CoreOutput.DownloadProofChallengeRequest>(swarm)
{
    private readonly EcdsaVerifier _verifier = new();
    private readonly SwarmHandle _swarm = swarm;

    protected override async Task<CoreInput> RunChallengeAsync(
        CoreOutput.DownloadProofChallengeRequest request, CancellationToken cancellation)
    {
        var verdict = await ChallengeAsync(request, cancellation);
        if (verdict.Outcome == StorageChallengeOutcome.Failed)
            LogFault(request.Claim.Holder.ShortId, request.Claim.Slice, request.Claim.Model.ToString(), verdict.Fault);
        return new CoreInput.DownloadProofChallengeEnded(request.Claim, request.Nonce, verdict.Outcome);
    }

    private async Task<ChallengeVerdict> ChallengeAsync(
        CoreOutput.DownloadProofChallengeRequest request, CancellationToken cancellation)
    {
        var claim = request.Claim;
        if (await layouts.GetAsync(claim.Model, cancellation) is not { } layout)
            return new ChallengeVerdict(StorageChallengeOutcome.Unknown, 0, "the model's manifest is unavailable");
        var challenge = new DownloadProofChallenge(request.Nonce, claim.Model, claim.Slice, request.Parts);
        var (answer, _) = await exchange.SendAsync(claim.Holder, request.Nonce, challenge.ToMessage(),
            TimeSpan.FromMilliseconds(request.TimeoutMs), cancellation);
        if (answer is null || _swarm.Network is not { } network)
            return new ChallengeVerdict(StorageChallengeOutcome.Offline, 0, "");
        return DownloadProofAnswerCodec.Check(answer, claim.Holder, network, _verifier, challenge, layout);
    }

    [LoggerMessage(3060, LogLevel.Warning,
        "{Claimant} claims to be fetching slice {Slice} of {Model} but sent an invalid proof of progress: {Fault}")]
    private partial void LogFault(string claimant, int slice, string model, string fault);
}
