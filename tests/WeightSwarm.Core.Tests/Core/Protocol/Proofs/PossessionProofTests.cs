using System.Collections.Immutable;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Tests.Core.Replication.Audits;

namespace WeightSwarm.Tests.Core.Protocol.Proofs;

public sealed class PossessionProofTests
{
    private readonly AuditedModel _model = new();

    [Fact]
    public void PieceCoverage_ChallengesEveryPiece()
    {
        var (layout, id, nonces) = (_model.ByManifest, _model.Entry.ModelId, UInt128.Zero);
        for (var slice = 0; slice < _model.Entry.Slices; slice++)
        {
            var (coverage, asked) = (new PieceCoverage(layout, id, slice), new SortedSet<int>());
            while (coverage.FindNext(() => new Nonce(++nonces)) is { } challenge)
            {
                var leaves = ChallengeLeafSelector.Select(layout, challenge.Nonce, id, slice, challenge.Leaves);
                asked.UnionWith(leaves.Select(layout.GetPieceIndex));
                coverage.OnProved(challenge);
            }
            var (first, count) = _model.Entry.GetPieceRange(slice);
            Assert.Equal(Enumerable.Range(first, count), asked);
        }
    }

    [Fact]
    public void Layout_FromManifestOrTorrent_HasTheSameLeaves()
    {
        Assert.Equal(_model.Entry.Slices, _model.ByManifest.Slices);
        for (var slice = 0; slice < _model.Entry.Slices; slice++)
        {
            var expected = _model.GetLeaves(slice);
            foreach (var layout in new[] { _model.ByManifest, _model.ByTorrent })
            {
                var runs = layout.GetRuns(slice);
                Assert.Equal(expected, runs.SelectMany(r => Enumerable.Range(0, (int)r.Leaves)
                    .Select(i => new MerkleLeafPosition(r.File, r.FirstLeaf + i))));
                Assert.Equal(expected.Count, layout.GetRuns(slice).Sum(run => run.Leaves));
            }
        }
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(5)]
    [InlineData(int.MaxValue)]
    public void Layout_SliceOutOfRange_HasNoLeaves(int slice) => Assert.Empty(_model.ByManifest.GetRuns(slice));

    [Fact]
    public void Proof_ForEveryLeafOfEverySlice_IsAccepted()
    {
        for (var slice = 0; slice < _model.Entry.Slices; slice++)
            foreach (var position in _model.GetLeaves(slice))
                Assert.Null(PossessionProof.FindFault(_model.ByManifest, [position], [_model.Prove(position)]));
    }

    [Fact]
    public void Proof_ForAnotherLeaf_IsRejected()
    {
        var positions = Enumerable.Range(0, _model.Entry.Slices).SelectMany(_model.GetLeaves).ToList();
        foreach (var requested in positions)
            foreach (var supplied in positions.Where(p => p != requested))
                Assert.NotNull(PossessionProof.FindFault(_model.ByManifest, [requested], [_model.Prove(supplied)]));
    }

    [Fact]
    public void Proof_InnerNodeAsLeaf_IsRejected()
    {
        // The two children of an inner node form a 64-byte block that hashes to the root with one uncle fewer.
        var position = new MerkleLeafPosition(6, 0);
        var honest = _model.Prove(position);
        var pair = new byte[2 * Hash256.Size];
        Hash256.Compute(honest.Block.Span).CopyTo(pair);
        honest.Uncles[0].CopyTo(pair.AsSpan(Hash256.Size));
        var forged = new MerkleLeafProof(pair, honest.Uncles.RemoveAt(0));
        Assert.NotNull(PossessionProof.FindFault(_model.ByManifest, [position], [forged]));
    }

    [Fact]
    public void FindFault_WrongNumberOfLeaves_IsReported()
    {
        var position = _model.GetLeaves(0)[0];
        Assert.Equal("the answer has 0 blocks, not 1", PossessionProof.FindFault(_model.ByManifest, [position], []));
        Assert.NotNull(PossessionProof.FindFault(
            _model.ByManifest, [position], [_model.Prove(position), _model.Prove(position)]));
        Assert.NotNull(PossessionProof.FindFault(_model.ByManifest, [], []));
    }

    [Fact]
    public void Draw_SameNonce_SelectsSameLeavesInEveryLayout()
    {
        var nonce = new Nonce(42);
        for (var slice = 0; slice < _model.Entry.Slices; slice++)
        {
            var drawn = ChallengeLeafSelector.Select(_model.ByManifest, nonce, _model.Entry.ModelId, slice, 3);
            Assert.Equal<MerkleLeafPosition>(
                drawn, ChallengeLeafSelector.Select(_model.ByTorrent, nonce, _model.Entry.ModelId, slice, 3));
            Assert.Equal(Math.Min(3, _model.GetLeaves(slice).Count), drawn.Distinct().Count());
            Assert.All(drawn, position => Assert.Contains(position, _model.GetLeaves(slice)));
        }
    }

    [Fact]
    public void Draw_ManyNonces_ReachesEveryLeafAboutEquallyOften()
    {
        var leaves = _model.GetLeaves(2);
        var hits = leaves.ToDictionary(l => l, _ => 0);
        const int draws = 6_000;
        for (var i = 0; i < draws; i++)
            foreach (var position in ChallengeLeafSelector.Select(
                _model.ByManifest, new Nonce((UInt128)i), _model.Entry.ModelId, 2, 1))
                hits[position]++;
        var expected = draws / leaves.Count;
        Assert.All(hits.Values, count => Assert.InRange(count, expected * 3 / 4, expected * 5 / 4));
    }

    [Fact]
    public void Draw_MoreLeavesThanExist_SelectsEachOnce()
    {
        var last = _model.Entry.Slices - 1;
        var drawn = ChallengeLeafSelector.Select(
            _model.ByManifest, new Nonce(1), _model.Entry.ModelId, last, ChallengeLeafSelector.MaxLeaves);
        Assert.Equal(_model.GetLeaves(last), drawn.Order(Comparer<MerkleLeafPosition>.Create(
            (a, b) => (a.File, a.Leaf).CompareTo((b.File, b.Leaf)))));
        Assert.True(drawn.Length <= ChallengeLeafSelector.MaxLeaves);
    }

    [Fact]
    public void Proof_AnyMutation_IsRejected()
    {
        const ulong seed = 20_261_121;
        var random = new SplitMix64(seed);
        var positions = Enumerable.Range(0, _model.Entry.Slices).SelectMany(_model.GetLeaves).ToList();
        for (var i = 0; i < 4_000; i++)
        {
            var position = positions[(int)random.NextBelow(positions.Count)];
            var mutant = Mutate(_model.Prove(position), random);
            Assert.True(PossessionProof.FindFault(_model.ByManifest, [position], [mutant]) is not null,
                $"mutant {i} of seed {seed} of {position} is accepted");
        }
    }

    private static MerkleLeafProof Mutate(MerkleLeafProof proof, SplitMix64 random)
    {
        var block = proof.Block.ToArray();
        switch (random.NextBelow(proof.Uncles.IsEmpty ? 3 : 6))
        {
            case 0:
                block[random.NextBelow(block.Length)] ^= (byte)(1 << (int)random.NextBelow(8));
                return proof with { Block = block };
            case 1: return proof with { Block = block.AsMemory(0, (int)random.NextBelow(block.Length)) };
            case 2: return proof with { Block = (byte[])[.. block, (byte)random.Next()] };
            case 3: return proof with { Uncles = Flip(proof.Uncles, random) };
            case 4: return proof with { Uncles = proof.Uncles.RemoveAt((int)random.NextBelow(proof.Uncles.Length)) };
            default: return proof with { Uncles = proof.Uncles.Add(proof.Uncles[^1]) };
        }
    }

    private static ImmutableArray<Hash256> Flip(ImmutableArray<Hash256> uncles, SplitMix64 random)
    {
        var at = (int)random.NextBelow(uncles.Length);
        var bytes = uncles[at].ToArray();
        bytes[random.NextBelow(bytes.Length)] ^= (byte)(1 << (int)random.NextBelow(8));
        return uncles.SetItem(at, new Hash256(bytes));
    }
}
