namespace WeightSwarm.Node.Import.Downloads;

/// <summary>A request to download and add a third-party torrent.</summary>
/// <param name="Name">ORG/MODEL.</param>
/// <param name="Licence">Any common spelling; empty to use the model card in the torrent.</param>
/// <param name="Revision">Empty to derive it from the content.</param>
/// <param name="Copies">Target number of replicas; 0 uses the network's default.</param>
/// <param name="Force">Whether to accept structurally broken weight files.</param>
/// <param name="Magnet">A magnet link; if empty, see <paramref name="Metainfo"/>.</param>
/// <param name="Metainfo">The content of the .torrent file.</param>
internal sealed record TorrentAddRequest(
    string Name, string Licence, string Revision, int Copies, bool Force, string Magnet, byte[] Metainfo);
