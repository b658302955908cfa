using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Simulation.World;

/// <summary>
/// Simulates progress challenges to claimants. The nonce selects one of the requested parts, and the outcome follows
/// from the claimant's disk at that moment. Nothing is hashed.
/// </summary>
internal sealed class ProgressChallenges(SimWorld world)
{
    private const int ProofMs = 300, ChallengeBytes = 300, ProofBytes = 17_400;

    // A separate random source, so that these challenges do not affect other random draws.
    private readonly SplitMix64 _random = new(world.Seed ^ 0x7072_6f67_7265_7373);

    /// <summary>Challenges lost in transit, per thousand.</summary>
    public int LostPerMille { get; set; }

    /// <summary>Determines a hostile node's response.</summary>
    public Func<SimNode, StorageChallengeOutcome> HostileResponse { get; set; } = _ => StorageChallengeOutcome.Offline;

    /// <summary>Completed challenges by outcome.</summary>
    public SortedDictionary<StorageChallengeOutcome, long> Outcomes { get; } = [];

    /// <summary>Number of challenges per claim.</summary>
    public SortedDictionary<ReplicaKey, long> CountByClaim { get; } = [];

    /// <summary>Total size of challenges and responses.</summary>
    public long Bytes => Outcomes.Values.Sum() * ChallengeBytes +
        Outcomes.GetValueOrDefault(StorageChallengeOutcome.Proven) * ProofBytes;

    public void Challenge(SimNode challenger, CoreOutput.DownloadProofChallengeRequest request)
    {
        var incarnation = challenger.Incarnation;
        CountByClaim[request.Claim] = CountByClaim.GetValueOrDefault(request.Claim) + 1;
        world.In(NextDelayMs(), () =>
        {
            var outcome = GetOutcome(challenger, world.GetNode(request.Claim.Holder), request);
            world.In(outcome == StorageChallengeOutcome.Offline ? request.TimeoutMs : NextDelayMs(), () =>
            {
                Outcomes[outcome] = Outcomes.GetValueOrDefault(outcome) + 1;
                if (challenger.Incarnation == incarnation)
                    challenger.Handle(
                        new CoreInput.DownloadProofChallengeEnded(request.Claim, request.Nonce, outcome),
                        EventKind.Audit);
            });
        });
    }

    private StorageChallengeOutcome GetOutcome(
        SimNode challenger, SimNode claimant, CoreOutput.DownloadProofChallengeRequest request)
    {
        if (!claimant.IsResponsive || !world.Net.CanExchange(challenger.Number, claimant.Number))
            return StorageChallengeOutcome.Offline;
        if (LostPerMille > 0 && (int)_random.NextBelow(1000) < LostPerMille) return StorageChallengeOutcome.Offline;
        if (claimant.Hostile is not null) return HostileResponse(claimant);
        var key = (request.Claim.Model, request.Claim.Slice);
        if (claimant.Disk.Has(key.Model, key.Slice)) return StorageChallengeOutcome.Proven;
        return claimant.Transfers.GetPieces(key) is { } pieces
            && SliceProgressMap.FromPieces(pieces).Contains(SelectPart(request))
            ? StorageChallengeOutcome.Proven : StorageChallengeOutcome.NotHeld;
    }

    private static int SelectPart(CoreOutput.DownloadProofChallengeRequest request)
    {
        var parts = Enumerable.Range(0, SliceProgressMap.MaxParts).Where(request.Parts.Contains).ToList();
        return parts[(int)(request.Nonce.Value % (uint)parts.Count)];
    }

    private int NextDelayMs() => 5 + (int)_random.NextBelow(ProofMs);
}
