using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Torrent;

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

/// <summary>
/// A torrent's .torrent file, tracker URLs and known peers (ADDRESS:PORT), saved so that its download can resume.
/// Trackers and the DHT supply more peers.
/// </summary>
internal sealed record SavedTorrentDownload(
    byte[] Metainfo, ImmutableArray<string> Trackers, ImmutableArray<string> Peers);

/// <summary>
/// The plan for adding a model from a third-party torrent. <c>Licence</c> is an SPDX identifier, or empty to read it
/// from the torrent's model card. <c>Magnet</c> is a magnet link with only the info-hash.
/// </summary>
internal sealed record TorrentAddPlan(
    ModelName Name, string Licence, string Magnet, SavedTorrentDownload Source,
    ImmutableArray<ThirdPartyTorrentFile> Files)
{
    public long Bytes => Files.Sum(file => file.Bytes);

    /// <summary>
    /// The catalogue entry created by an earlier <c>add</c> of this torrent, if every slice of it is still available
    /// from some node. Null means that the torrent has to be downloaded.
    /// </summary>
    public CatalogueEntry? Preserved { get; init; }

    /// <summary>Validates the request before any peer is contacted.</summary>
    public static void Validate(TorrentAddRequest request, string torrentName)
    {
        if (request.Name.Length == 0)
            throw CommandException.Usage(
                "no-name",
                "a torrent does not give the model's full " +
                $"name{(torrentName.Length > 0 ? $", only '{torrentName}'" : "")}: " +
                "add it with --name ORG/MODEL");
        AddModelPlan.Validate(
            new AddModelRequest("/", request.Name, request.Licence, request.Revision, request.Copies));
    }

    /// <summary>
    /// Builds the plan from a .torrent, adding the given trackers to its own. A loopback-only daemon ignores remote
    /// trackers and peers.
    /// </summary>
    /// <exception cref="CommandException">The torrent is invalid or may not be downloaded.</exception>
    public static TorrentAddPlan Create(
        TorrentAddRequest request, byte[] metainfo, IEnumerable<string> trackers, IEnumerable<IPEndPoint> peers,
        DaemonOptions options)
    {
        var torrent = ThirdPartyTorrent.Parse(metainfo, out var reason)
            ?? throw CommandException.Usage("bad-torrent", $"this torrent cannot be downloaded: {reason}");
        Validate(request, torrent.Name);
        var licence = AddModelPlan.ParseLicence(request.Licence);
        if (licence.Length == 0 && !torrent.Files.Any(file => ModelCardReader.IsCard(file.Path)))
            throw CatalogueMatcher.CreateNoLicenceError(request.Name, "");
        var allowedTrackers = torrent.Trackers.Concat(trackers).Distinct(StringComparer.Ordinal)
            .Where(url => !options.IsLoopbackOnly || IsLoopback(url));
        var list = new SavedTorrentDownload(
            metainfo, [.. allowedTrackers], [.. FilterAllowed(peers, options).Select(peer => peer.ToString())]);
        return new TorrentAddPlan(
            ModelName.Parse(request.Name, out _)!, licence, CreateMagnetLink(metainfo), list, torrent.Files);
    }

    /// <summary>Returns the peers that this daemon may connect to.</summary>
    public static IEnumerable<IPEndPoint> FilterAllowed(IEnumerable<IPEndPoint> peers, DaemonOptions options) =>
        peers.Where(peer => !options.IsLoopbackOnly || IPAddress.IsLoopback(peer.Address));

    /// <summary>Whether a tracker URL has a loopback IP address; host names are not resolved.</summary>
    public static bool IsLoopback(string url) => Uri.TryCreate(url, UriKind.Absolute, out var at)
        && IPAddress.TryParse(at.DnsSafeHost, out var address) && IPAddress.IsLoopback(address);

    private static string CreateMagnetLink(byte[] metainfo)
    {
        try
        {
            var hash = LibtorrentMetainfo.Describe(metainfo).Key;
            return hash.Length == 40 ? $"magnet:?xt=urn:btih:{hash}" : $"magnet:?xt=urn:btmh:1220{hash}";
        }
        catch (TorrentEngineException e)
        {
            throw CommandException.Usage("bad-torrent", $"this torrent cannot be downloaded: {e.Message}");
        }
    }
}
