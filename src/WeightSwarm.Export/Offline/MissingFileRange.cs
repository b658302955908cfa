using WeightSwarm.Node.Networking.Manifests;

namespace WeightSwarm.Export.Offline;

/// <summary>
/// A non-empty byte range of a model file that none of the disks being restored from contains. The path is as in the
/// manifest, the offset is zero-based, and the slices are those of the first and last byte.
/// </summary>
public sealed record MissingFileRange(string Path, long Offset, long Bytes, int FirstSlice, int LastSlice)
{
    /// <summary>Merges missing torrent pieces, given in ascending order, into byte ranges of files.</summary>
    internal static List<MissingFileRange> FromPieces(ModelContent content, IEnumerable<int> pieces)
    {
        var metainfo = content.Metainfo;
        List<MissingFileRange> ranges = [];
        foreach (var piece in pieces)
        {
            var (file, slice) = (metainfo.Files[metainfo.GetFileIndex(piece)], content.Entry.GetSliceIndex(piece));
            var (offset, bytes) = ((piece - file.FirstPiece) * metainfo.PieceLength, metainfo.GetPieceBytes(piece));
            if (ranges is [.., var last] && last.Path == file.Path && last.Offset + last.Bytes == offset)
                ranges[^1] = last with { Bytes = last.Bytes + bytes, LastSlice = slice };
            else ranges.Add(new MissingFileRange(file.Path, offset, bytes, slice, slice));
        }
        return ranges;
    }
}
