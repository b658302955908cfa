using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Content.Torrents;

/// <summary>One file of a torrent.</summary>
/// <param name="Path">Relative path with '/' separators; see <see cref="ModelPath"/>.</param>
/// <param name="Bytes">The file's size.</param>
/// <param name="PiecesRoot">BEP 52 root; zero for an empty file.</param>
/// <param name="PadBytes">Zero padding after it in the v1 data; 0 if the torrent has none there.</param>
/// <param name="FirstPiece">Its first piece; for an empty file, the next file's first piece.</param>
/// <param name="Pieces">Number of pieces it covers. Each piece belongs to exactly one file.</param>
public sealed record MetainfoFileEntry(
    string Path, long Bytes, Hash256 PiecesRoot, long PadBytes, int FirstPiece, int Pieces);
