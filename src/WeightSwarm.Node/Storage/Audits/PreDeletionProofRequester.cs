using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>
/// Asks peers to prove that they store a slice, before this node deletes data on the strength of that claim: either its
/// own replica of the slice, or other data to make space for fetching the slice from them.
/// </summary>
internal sealed partial class PreDeletionProofRequester(
    MerkleLeafChallenger challenger, SwarmHandle swarm,
    ILogger<PreDeletionProofRequester> log)
    : AuditSenderLoop<CoreOutput.PossessionChallengeRequest>(swarm)
{
    public const int LeavesPerProof = 3;

    protected override async Task<CoreInput> RunChallengeAsync(
        CoreOutput.PossessionChallengeRequest request, CancellationToken cancellation)
    {
        var challenge = new PossessionChallenge(request.Nonce, request.Model, request.Slice, LeavesPerProof);
        var (verdict, _) = await challenger.ChallengeAsync(
            request.Holder, challenge, TimeSpan.FromMilliseconds(request.TimeoutMs), cancellation);
        if (verdict.Fault.Length > 0) LogFault(request.Holder.ShortId, request.Slice, verdict.Fault);
        return new CoreInput.PossessionChallengeEnded(
            request.Holder, request.Model, request.Slice, request.Nonce, verdict.Outcome, verdict.TicketMs);
    }

    [LoggerMessage(3010, LogLevel.Information, "{Holder} gave no valid proof of possession for slice {Slice}: {Fault}")]
    private partial void LogFault(string holder, int slice, string fault);
}
