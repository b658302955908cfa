using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>Has a holder show leaves that the challenge draws, and checks them against the manifest's hashes.</summary>
internal sealed class LeafChallenger(ChallengeExchange exchange, SwarmInbox inbox)
{
    private readonly EcdsaVerifier _verifier = new();

    /// <summary>Challenges a holder, dialling it when there is no stream, and judges its answer.</summary>
    /// <returns>The verdict, and the answer that it is on; null where none came.</returns>
    internal async Task<(ReceiptVerdict Verdict, Answer? Answer)> ChallengeAsync(
        NodeId holder, ReceiptChallenge challenge, SliceLeaves layout, TimeSpan within, CancellationToken cancellation)
    {
        var (answer, _) = await exchange.AskAsync(
            holder, challenge.Nonce, challenge.ToMessage(), within, cancellation);
        if (answer is null) return (new ReceiptVerdict(ReceiptOutcome.Offline, 0, ""), null);
        if (await inbox.AskAsync(core => core?.Network, cancellation) is not { } network)
            return (new ReceiptVerdict(ReceiptOutcome.Offline, 0, ""), null);
        return (ReceiptAnswer.Judge(answer, holder, network, _verifier, challenge, layout), answer);
    }
}
