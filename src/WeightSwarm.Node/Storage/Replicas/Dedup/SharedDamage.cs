using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Storage.Replicas.Dedup;

/// <summary>Propagates corruption and repair of a hard-linked file to every model that shares it.</summary>
internal sealed class SharedDamage(IdenticalFiles identical, HoldingBook holdings, ModelTorrents torrents)
{
    /// <summary>
    /// Withdraws other models' slices that share the corrupt bytes, and marks them for re-verification.
    /// </summary>
    public void Found(ModelCustody custody, SliceFinding finding)
    {
        var metainfo = custody.Content.Metainfo;
        var byFile = finding.Bad.ToLookup(bad => bad.Path, StringComparer.Ordinal);
        foreach (var file in DonatedFile.Of(custody).Where(file => byFile.Contains(file.Layout.Path)))
            foreach (var other in identical.OtherNamesOf(file))
                foreach (var bad in byFile[file.Layout.Path])
                {
                    var offset = (bad.Piece - file.Layout.FirstPiece) * metainfo.PieceLength;
                    foreach (var slice in other.SlicesOf(offset, metainfo.PieceBytes(bad.Piece)))
                        Doubt(other.Custody, slice, bad.Detail);
                }
    }

    /// <summary>
    /// Whether another model already reported this corruption, so that a bad block counts against its disk only once.
    /// </summary>
    public static bool IsKnown(ModelCustody custody, SliceFinding finding) =>
        custody.DoubtedByOthers.Contains(finding.Slice) && finding.Bad.All(
            bad => new DonatedFile(custody, custody.Content.Metainfo.FileOf(bad.Piece)).Look() is { Links: > 1 });

    /// <summary>
    /// Handles a newly held slice. Models still waiting for pieces of the same files stop and re-verify them: the files
    /// may be intact now, and no peer may have those models.
    /// </summary>
    public async Task MendedAsync(ModelCustody custody, int slice, CancellationToken stopping)
    {
        foreach (var other in DonatedFile.OfSlice(custody, slice).SelectMany(identical.OtherNamesOf))
        {
            var waiting = other.Slices.Where(other.Custody.Mending.Contains).Where(other.Custody.Fetching.Contains)
                .ToList();
            foreach (var each in waiting)
            {
                other.Custody.Move(each, SliceState.Doubted);
                other.Custody.DoubtedByOthers.Add(each);
            }
            if (waiting.Count > 0) await torrents.PrioritiseAsync(other.Custody, stopping);
        }
    }

    private void Doubt(ModelCustody custody, int slice, string reason)
    {
        if (custody[slice] != SliceState.Held) return;
        holdings.Doubt(custody, slice, reason);
        custody.DoubtedByOthers.Add(slice);
    }
}
