using System.Collections.Immutable;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Replication.Audits;

namespace WeightSwarm.Simulation.Proofs;

/// <summary>
/// Counts trial results. Each trial runs an honest audit through the real prover, verifier and verdict, losing one in
/// twenty in transit. It then mutates the same proof, which must be rejected.
/// </summary>
internal sealed class ProofTally
{
    private const int LostPercent = 5, Kinds = 8, Holders = 64;

    public long Trials { get; private set; }
    public long Lost { get; private set; }
    /// <summary>Honest proofs that were rejected or cost a replica its audited status.</summary>
    public long FalseFailures { get; private set; }
    /// <summary>Mutated proofs that passed.</summary>
    public long Accepted { get; private set; }
    /// <summary>Number of the first trial with a wrong result.</summary>
    public long? FirstWrong { get; private set; }

    public static ProofTally Run(long trials, ulong seed)
    {
        var (tally, random, tracker) = (new ProofTally(), new SplitMix64(seed), new AuditTracker());
        var model = new ProofModel(random);
        for (var trial = 0L; trial < trials; trial++) tally.RunTrial(trial, model, tracker, random);
        return tally;
    }

    private void RunTrial(long trial, ProofModel model, AuditTracker tracker, SplitMix64 random)
    {
        var slice = (int)random.NextBelow(model.Leaves.Slices);
        var nonce = new Nonce(new UInt128(random.Next(), random.Next()));
        var drawn = ChallengeLeafSelector.Select(model.Leaves, nonce, model.Id, slice, 1);
        var proof = model.Prove(drawn[0]);
        var fault = PossessionProof.FindFault(model.Leaves, drawn, [proof]);
        var lost = random.NextBelow(100) < LostPercent;
        var outcome = lost ? StorageChallengeOutcome.Offline : fault is null
            ? StorageChallengeOutcome.Proven : StorageChallengeOutcome.Failed;
        var copy = new ReplicaKey(new NodeId(model.Id), model.Id, (int)random.NextBelow(Holders));
        tracker.RecordOutcome(copy, outcome, 1, new AuditVerdictContext(trial, true, 0, false), TimingProfile.Real);
        var falseFailure = fault is not null || !tracker.Failed.IsEmpty;
        var accepted = PossessionProof.FindFault(model.Leaves, drawn, Mutate(proof, model, drawn, random)) is null;
        Trials++;
        if (lost) Lost++;
        if (falseFailure) FalseFailures++;
        if (accepted) Accepted++;
        if (falseFailure || accepted) FirstWrong ??= trial;
    }

    private static MerkleLeafProof[] Mutate(
        MerkleLeafProof proof, ProofModel model, ImmutableArray<MerkleLeafPosition> drawn, SplitMix64 random)
    {
        var (block, uncles) = (proof.Block.ToArray(), proof.Uncles);
        switch (random.NextBelow(Kinds))
        {
            case 0 when uncles.Length > 0:
                var at = (int)random.NextBelow(uncles.Length);
                return [proof with { Uncles = uncles.SetItem(at, Flip(uncles[at], random)) }];
            case 1 when uncles.Length > 0: return [proof with { Uncles = uncles[1..] }];
            case 2: return [proof with { Uncles = uncles.Add(Hash256.Compute(block)) }];
            case 3: return [proof with { Block = block.AsMemory(..^1) }];
            case 4: return [proof with { Block = (byte[])[.. block, 0] }];
            case 5: return [proof, proof];
            // A valid proof of a different leaf.
            case 6 when PickOtherLeaf(model, drawn[0], random) is { } other: return [model.Prove(other)];
            // The parent of the leaf and its sibling, passed off as a leaf.
            case 7 when uncles.Length > 0:
                byte[] pair = [.. MerkleTree.HashLeaf(block).ToArray(), .. uncles[0].ToArray()];
                return [new MerkleLeafProof(pair, uncles[1..])];
            default:
                block[random.NextBelow(block.Length)] ^= (byte)(1 << (int)random.NextBelow(8));
                return [proof with { Block = block }];
        }
    }

    private static MerkleLeafPosition? PickOtherLeaf(ProofModel model, MerkleLeafPosition drawn, SplitMix64 random)
    {
        var runs = model.Leaves.GetRuns((int)random.NextBelow(model.Leaves.Slices));
        var run = runs[(int)random.NextBelow(runs.Length)];
        var position = new MerkleLeafPosition(run.File, run.FirstLeaf + random.NextBelow(run.Leaves));
        return position == drawn ? null : position;
    }

    private static Hash256 Flip(Hash256 hash, SplitMix64 random)
    {
        var bytes = hash.ToArray();
        bytes[random.NextBelow(bytes.Length)] ^= (byte)(1 << (int)random.NextBelow(8));
        return new Hash256(bytes);
    }
}
