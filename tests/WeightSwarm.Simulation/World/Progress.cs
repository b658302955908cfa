using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Simulation.World;

/// <summary>
/// Simulates progress challenges to claimants. The nonce selects one of the requested parts, and the outcome follows
/// from the claimant's disk at that moment. Nothing is hashed.
/// </summary>
internal sealed class Progress(SimWorld world)
{
    private const int ProofMs = 300, ChallengeBytes = 300, ProofBytes = 17_400;

    // A separate random source, so that these challenges do not affect other random draws.
    private readonly SplitMix64 _random = new(world.Seed ^ 0x7072_6f67_7265_7373);

    /// <summary>Challenges lost in transit, per thousand.</summary>
    public int LostPerMille { get; set; }

    /// <summary>Determines a hostile node's response.</summary>
    public Func<SimNode, ChallengeOutcome> Lies { get; set; } = _ => ChallengeOutcome.Offline;

    /// <summary>Completed challenges by outcome.</summary>
    public SortedDictionary<ChallengeOutcome, long> Outcomes { get; } = [];

    /// <summary>Number of challenges per claim.</summary>
    public SortedDictionary<CopyKey, long> Asked { get; } = [];

    /// <summary>Total size of challenges and responses.</summary>
    public long Bytes => Outcomes.Values.Sum() * ChallengeBytes +
        Outcomes.GetValueOrDefault(ChallengeOutcome.Proven) * ProofBytes;

    public void Challenge(SimNode asker, CoreOutput.RequestProgressProof ask)
    {
        var life = asker.Life;
        Asked[ask.Claim] = Asked.GetValueOrDefault(ask.Claim) + 1;
        world.In(Way(), () =>
        {
            var outcome = AnswerOf(asker, world.NodeOf(ask.Claim.Holder), ask);
            world.In(outcome == ChallengeOutcome.Offline ? ask.TimeoutMs : Way(), () =>
            {
                Outcomes[outcome] = Outcomes.GetValueOrDefault(outcome) + 1;
                if (asker.Life == life)
                    asker.Handle(new CoreInput.ProgressEnded(ask.Claim, ask.Nonce, outcome, ""), EventKind.Audit);
            });
        });
    }

    private ChallengeOutcome AnswerOf(SimNode asker, SimNode claimant, CoreOutput.RequestProgressProof ask)
    {
        if (!claimant.Acts || !world.Net.Reaches(asker.Number, claimant.Number)) return ChallengeOutcome.Offline;
        if (LostPerMille > 0 && (int)_random.NextBelow(1000) < LostPerMille) return ChallengeOutcome.Offline;
        if (claimant.Hostile is not null) return Lies(claimant);
        var key = (ask.Claim.Model, ask.Claim.Slice);
        if (claimant.Disk.Has(key.Model, key.Slice)) return ChallengeOutcome.Proven;
        return claimant.Transfers.PiecesOf(key) is { } pieces
            && SliceProgressMap.FromPieces(pieces).Contains(Drawn(ask))
            ? ChallengeOutcome.Proven : ChallengeOutcome.NotHeld;
    }

    private static int Drawn(CoreOutput.RequestProgressProof ask)
    {
        var parts = Enumerable.Range(0, SliceProgressMap.MaxParts).Where(ask.Parts.Contains).ToList();
        return parts[(int)(ask.Nonce.Value % (uint)parts.Count)];
    }

    private int Way() => 5 + (int)_random.NextBelow(ProofMs);
}
