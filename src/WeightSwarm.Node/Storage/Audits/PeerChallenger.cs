using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>Challenges a node, dialling it if necessary, and verifies its response. Thread-safe.</summary>
internal sealed class PeerChallenger(AuditMessageExchange exchange, MerkleLeafMapCache layouts, SwarmHandle swarm)
{
    private static readonly ChallengeVerdict _offline = new(StorageChallengeOutcome.Offline, 0, "");
    private static readonly ChallengeVerdict _noManifest =
        new(StorageChallengeOutcome.Unknown, 0, "the model's manifest is unavailable");

    private readonly EcdsaVerifier _verifier = new();

    /// <summary>Asks for random Merkle leaves of a slice. The answer is null if none arrived.</summary>
    public async Task<(ChallengeVerdict Verdict, Answer? Answer, bool WasSent)> ChallengeAsync(
        NodeId holder, PossessionChallenge challenge, TimeSpan timeout, CancellationToken stopping)
    {
        if (await layouts.GetAsync(challenge.Model, stopping) is not { } layout) return (_noManifest, null, false);
        var (answer, wasSent) =
            await exchange.SendAsync(holder, challenge.Nonce, challenge.ToMessage(), timeout, stopping);
        if (answer is null || swarm.Network is not { } network) return (_offline, null, wasSent);
        return (PossessionChallengeAnswer.Check(answer, holder, network, _verifier, challenge, layout), answer, true);
    }

    /// <summary>Asks a node with a fetch claim to prove the download progress that it reports.</summary>
    public async Task<ChallengeVerdict> ChallengeAsync(
        NodeId holder, DownloadProofChallenge challenge, TimeSpan timeout, CancellationToken stopping)
    {
        if (await layouts.GetAsync(challenge.Model, stopping) is not { } layout) return _noManifest;
        var (answer, _) = await exchange.SendAsync(holder, challenge.Nonce, challenge.ToMessage(), timeout, stopping);
        if (answer is null || swarm.Network is not { } network) return _offline;
        return DownloadProofAnswerCodec.Check(answer, holder, network, _verifier, challenge, layout);
    }
}
