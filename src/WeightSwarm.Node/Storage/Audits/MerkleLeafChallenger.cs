using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>Asks a node for random Merkle leaves of a slice and checks them against the manifest.</summary>
internal sealed class MerkleLeafChallenger(
    AuditMessageExchange exchange, MerkleLeafMapCache layouts, SwarmHandle swarm)
{
    private readonly EcdsaVerifier _verifier = new();

    /// <summary>Challenges a node, dialling it if necessary, and verifies its response.</summary>
    /// <returns>The verdict and the answer, which is null if none arrived.</returns>
    internal async Task<(ChallengeVerdict Verdict, Answer? Answer)> ChallengeAsync(
        NodeId holder, PossessionChallenge challenge, TimeSpan timeout, CancellationToken cancellation)
    {
        if (await layouts.GetAsync(challenge.Model, cancellation) is not { } layout)
            return (new ChallengeVerdict(StorageChallengeOutcome.Unknown, 0, "the model's manifest is unavailable"),
                null);

        var (answer, _) = await exchange.SendAsync(
            holder, challenge.Nonce, challenge.ToMessage(), timeout, cancellation);
        if (answer is null || swarm.Network is not { } network)
            return (new ChallengeVerdict(StorageChallengeOutcome.Offline, 0, ""), null);
        return (PossessionChallengeAnswer.Check(answer, holder, network, _verifier, challenge, layout), answer);
    }
}
