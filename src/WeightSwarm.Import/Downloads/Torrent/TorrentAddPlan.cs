using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Import.Downloads.Torrent;

/// <summary>
/// The plan for adding a model from a torrent. <c>Licence</c> is an SPDX identifier, or empty to read it
/// from the torrent's model card. <c>Magnet</c> is a magnet link with only the info-hash.
/// </summary>
public sealed record TorrentAddPlan(
    ModelName Name, string Licence, string Magnet, SavedTorrentDownload Source,
    ImmutableArray<ThirdPartyTorrentFile> Files)
{
    internal long Bytes => Files.Sum(file => file.Bytes);

    /// <summary>
    /// The torrent's catalogue entry, if every slice of it is still available from some node. Null means that the
    /// torrent has to be downloaded.
    /// </summary>
    public CatalogueEntry? Preserved { get; init; }

    /// <summary>
    /// The commit that the torrent is named after, or empty. It is only a claim, but it is part of the model's id.
    /// </summary>
    private string Commit { get; init; } = "";

    /// <summary>Creates the job that downloads the torrent.</summary>
    public DownloadPlan ToDownload(AddOptions options)
    {
        var entry = Source.Catalogued?.ReadEntry();
        StoredDownloadJob job = entry is null
            ? new ThirdPartyTorrentJob(Magnet) : new CataloguedTorrentJob(Magnet, $"{entry.ModelId}");
        job = job.WithOptions(options) with { Model = Name.ToString(), Licence = Licence, Bytes = Bytes };
        if (entry is not null) job = job with { Revision = entry.Revision };
        else if (job.Revision.Length == 0) job = job with { Revision = Commit };
        return new DownloadPlan(job, Access: null, Files: [], folder => folder.PrepareTorrent(Source));
    }

    /// <summary>Validates the options before any peer is contacted.</summary>
    internal static void Validate(AddOptions options, string torrentName)
    {
        if (options.Name.Length == 0)
            throw new CommandException(
                ErrorCode.NoName,
                "a torrent does not give the model's full " +
                $"name{(torrentName.Length > 0 ? $", only '{torrentName}'" : "")}: " +
                "add it with --name ORG/MODEL");
        options.Validate();
    }

    /// <summary>
    /// Builds the plan from a .torrent, adding the sources of its magnet link if there is one. A loopback-only daemon
    /// ignores remote trackers.
    /// </summary>
    /// <exception cref="CommandException">The torrent is invalid or may not be downloaded.</exception>
    internal static TorrentAddPlan Create(AddOptions options, byte[] metainfo, MagnetLink? link, DaemonOptions daemon)
    {
        var torrent = ThirdPartyTorrent.Parse(metainfo, out var reason)
            ?? throw new CommandException(ErrorCode.BadTorrent, $"this torrent cannot be downloaded: {reason}");
        Validate(options, torrent.Name);
        ModelSizeLimits.Check(
            "this torrent", [.. torrent.Files.Select(file => (file.Path, file.Bytes))],
            "download it, and add its folders separately");
        var licence = options.ParseLicence();
        if (licence.Length == 0 && !torrent.Files.Any(file => ModelCardReader.IsCard(file.Path)))
            throw CatalogueService.CreateNoLicenceError(options.Name, "");
        var allowedTrackers = torrent.Trackers.Concat(link?.Trackers ?? []).Distinct(StringComparer.Ordinal)
            .Where(url => !daemon.IsLoopbackOnly || IsLoopback(url));
        var list = new SavedTorrentDownload(metainfo, [.. allowedTrackers], link?.Peers ?? [])
        {
            WebSeeds = link?.WebSeeds,
        };
        return new TorrentAddPlan(
            options.ParseName()!, licence, CreateMagnetLink(metainfo), list, torrent.Files)
        {
            Commit = ModelName.IsCommit(torrent.Name) ? torrent.Name : "",
        };
    }

    /// <summary>Plans a catalogued model's download. The caller must have checked that the peers are allowed.</summary>
    internal static TorrentAddPlan Create(
        CataloguedDownload model, byte[] metainfo, IEnumerable<string> peers, ImmutableArray<string> trackers)
    {
        var entry = model.ReadEntry();
        return new TorrentAddPlan(
            ModelName.Parse(entry.Model, out _)!, entry.Licence,
            $"magnet:?xt=urn:btih:{Convert.ToHexStringLower(entry.InfoHashV1.AsSpan())}",
            new(metainfo, trackers, [.. peers]) { Catalogued = model },
            ThirdPartyTorrent.Parse(metainfo, out _)?.Files ?? []);
    }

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
            throw new CommandException(ErrorCode.BadTorrent, $"this torrent cannot be downloaded: {e.Message}");
        }
    }
}
