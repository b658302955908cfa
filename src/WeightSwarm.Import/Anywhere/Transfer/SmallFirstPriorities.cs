using WeightSwarm.Core.Content.Torrents;

namespace WeightSwarm.Import.Anywhere.Transfer;

/// <summary>
/// Piece priorities that make a sequential torrent complete its files from the smallest to the largest. The engine
/// takes urgent pieces in any order, so only the next few are urgent. The rest stay wanted, and a peer that has no
/// urgent piece sends those in the torrent's order.
/// </summary>
internal sealed class SmallFirstPriorities(Metainfo metainfo, IEnumerable<StagedFile> files)
{
    public const byte Wanted = 1, Urgent = 7;

    // The engine requests three seconds ahead.
    private const int WindowSeconds = 4, MinWindowPieces = 2;

    private readonly int[] _order = [.. files.OrderBy(file => file.File.Bytes).SelectMany(file => file.Pieces)];

    /// <summary>Pieces that are not requested for now.</summary>
    public HashSet<int> Postponed { get; } = [];

    /// <summary>Postpones those of the pieces that are missing, unless no other is.</summary>
    public void Postpone(IEnumerable<int> pieces, bool[] verified)
    {
        Postponed.UnionWith(pieces.Intersect(_order).Where(piece => !verified[piece]));
        if (Array.TrueForAll(_order, piece => verified[piece] || Postponed.Contains(piece))) Postponed.Clear();
    }

    public long CountMissingBytes(bool[] verified) =>
        _order.Where(piece => !verified[piece]).Sum(piece => metainfo.GetPieceBytes(piece));

    public byte[] Compute(bool[] verified, long bytesPerSecond)
    {
        var priorities = new byte[metainfo.Pieces];
        foreach (var piece in _order) priorities[piece] = Wanted;
        foreach (var piece in Postponed) priorities[piece] = 0;

        var windowBytes = MinWindowPieces * metainfo.PieceLength + WindowSeconds * bytesPerSecond;
        foreach (var piece in _order.Where(piece => !verified[piece] && priorities[piece] > 0))
        {
            windowBytes -= metainfo.GetPieceBytes(piece);
            if (windowBytes < 0) break;
            priorities[piece] = Urgent;
        }
        return priorities;
    }
}
