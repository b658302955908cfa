namespace WeightSwarm.Node.Import.Downloads;

/// <summary>Somebody's torrent that is to be fetched and added.</summary>
/// <param name="Name">ORG/MODEL.</param>
/// <param name="Licence">As people write it; empty: as the model card among the files says.</param>
/// <param name="Revision">Empty: by the content.</param>
/// <param name="Copies">0: the network's.</param>
/// <param name="Force">Preserve structurally broken weight files, too.</param>
/// <param name="Magnet">A magnet link; empty: see <paramref name="Metainfo"/>.</param>
/// <param name="Metainfo">The whole .torrent.</param>
internal sealed record TorrentOrder(
    string Name, string Licence, string Revision, int Copies, bool Force, string Magnet, byte[] Metainfo);
