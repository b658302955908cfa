using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Protocol.Proofs;

/// <summary>
/// Plans possession challenges that together cover every piece of a slice. A holder computes a leaf's Merkle path from
/// the whole piece on its disk, so one valid leaf shows that the piece is intact. Nonces select the leaves, so this
/// searches for nonces that select new pieces. Every released version answers such challenges. Not thread-safe.
/// </summary>
public sealed class PieceCoverage
{
    private const int NoncesToCompare = 512;

    // A holder's rate limit counts four challenges for one leaf like one for more.
    private const int MaxSingleLeaves = 4;

    private readonly SliceMerkleLeafMap _leafMap;
    private readonly Hash256 _model;
    private readonly int _slice;
    private readonly SortedSet<int> _left = [];

    /// <summary>Starts with no piece proved.</summary>
    public PieceCoverage(SliceMerkleLeafMap leafMap, Hash256 model, int slice)
    {
        (_leafMap, _model, _slice) = (leafMap, model, slice);
        foreach (var run in leafMap.GetRuns(slice))
        {
            var first = leafMap.GetPieceIndex(new MerkleLeafPosition(run.File, run.FirstLeaf));
            var last = leafMap.GetPieceIndex(new MerkleLeafPosition(run.File, run.FirstLeaf + run.Leaves - 1));
            _left.UnionWith(Enumerable.Range(first, last - first + 1));
        }
    }

    /// <summary>The number of pieces that have yet to be proved.</summary>
    public int PiecesLeft => _left.Count;

    /// <summary>Returns a challenge for at least one new piece; null if all are proved.</summary>
    public PossessionChallenge? FindNext(Func<Nonce> createNonce)
    {
        var leaves = _left.Count <= MaxSingleLeaves ? 1 : ChallengeLeafSelector.MaxLeaves;
        PossessionChallenge? best = null;
        var most = 0;
        for (var tried = 0; most < Math.Min(leaves, _left.Count) && (best is null || tried < NoncesToCompare); tried++)
        {
            var challenge = new PossessionChallenge(createNonce(), _model, _slice, leaves);
            var found = ListPieces(challenge).Distinct().Count(_left.Contains);
            if (found > most) (best, most) = (challenge, found);
        }
        return best;
    }

    /// <summary>Records that a challenge got a valid proof.</summary>
    public void OnProved(PossessionChallenge challenge) => _left.ExceptWith(ListPieces(challenge));

    private IEnumerable<int> ListPieces(PossessionChallenge challenge) => ChallengeLeafSelector
        .Select(_leafMap, challenge.Nonce, _model, _slice, challenge.Leaves).Select(_leafMap.GetPieceIndex);
}
