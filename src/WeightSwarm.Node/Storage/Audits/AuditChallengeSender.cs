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
    MerkleLeafChallenger challenger, SwarmHandle swarm, NodeStore store, Clock clock,
    ILogger<AuditChallengeSender> log)
    : AuditSenderLoop<CoreOutput.AuditChallengeRequest>(swarm)
{
    protected override async Task<CoreInput> RunChallengeAsync(
        CoreOutput.AuditChallengeRequest request, CancellationToken cancellation)
    {
        var copy = request.Copy;
        var challenge = new PossessionChallenge(request.Nonce, copy.Model, copy.Slice, request.Leaves);
        var (verdict, answer) = await challenger.ChallengeAsync(
            copy.Holder, challenge, TimeSpan.FromMilliseconds(request.TimeoutMs), cancellation);
        if (verdict.Outcome is StorageChallengeOutcome.Failed or StorageChallengeOutcome.NotHeld && answer is not null)
            StoreEvidence(copy, challenge, verdict, answer);
        return new CoreInput.AuditEnded(copy, request.Nonce, verdict.Outcome, verdict.Fault);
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
