using Google.Protobuf;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>Sends scheduled audit challenges to nodes with replicas, and keeps failures as evidence.</summary>
internal sealed partial class AuditChallengeSender(
    MerkleLeafChallenger challenger, MerkleLeafMapCache layouts, SwarmCoreWorkQueue inbox, NodeStore store,
    Clock clock, BackgroundFailureHandler failure, ILogger<AuditChallengeSender> log)
    : ProofChallengeSender<CoreOutput.AuditChallengeRequest>(inbox, failure)
{
    protected override async Task<CoreInput> RunChallengeAsync(
        CoreOutput.AuditChallengeRequest request, CancellationToken cancellation)
    {
        var verdict = await AuditAsync(request, cancellation);
        return new CoreInput.AuditEnded(request.Copy, request.Nonce, verdict.Outcome, verdict.Fault);
    }

    private async Task<ChallengeVerdict> AuditAsync(
        CoreOutput.AuditChallengeRequest request, CancellationToken cancellation)
    {
        var copy = request.Copy;
        if (await layouts.GetAsync(copy.Model, cancellation) is not { } layout)
            return new ChallengeVerdict(StorageChallengeOutcome.Unknown, 0, "the model's manifest is unavailable");
        var challenge = new PossessionChallenge(request.Nonce, copy.Model, copy.Slice, request.Leaves);
        var (verdict, answer) = await challenger.ChallengeAsync(
            copy.Holder, challenge, layout, TimeSpan.FromMilliseconds(request.TimeoutMs), cancellation);
        if (verdict.Outcome is StorageChallengeOutcome.Failed or StorageChallengeOutcome.NotHeld && answer is not null)
            StoreEvidence(copy, challenge, verdict, answer);
        return verdict;
    }

    private void StoreEvidence(ReplicaKey copy, PossessionChallenge challenge, ChallengeVerdict verdict, Answer answer)
    {
        var fault = verdict.Fault.Length > 0 ? verdict.Fault : "the node denies holding the slice";
        LogFault(copy.Holder.ShortId, copy.Model.ToString(), copy.Slice, fault);
        store.Audits.SaveEvidence(new FailedAuditEvidence(
            copy, clock.Now.UnixMs, fault, challenge.ToMessage().ToByteArray(), answer.ToByteArray()));
    }

    [LoggerMessage(3020, LogLevel.Warning, "{Holder} fails an audit of slice {Slice} of {Model}: {Fault}")]
    private partial void LogFault(string holder, string model, int slice, string fault);
}
