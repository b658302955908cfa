using System.Collections.Immutable;
using System.Net;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>A torrent, and where it is asked for: all that a download needs, as it is kept.</summary>
/// <param name="Metainfo">The .torrent.</param>
/// <param name="Trackers">Their addresses.</param>
/// <param name="Peers">ADDRESS:PORT each; trackers and the DHT name more.</param>
internal sealed record TorrentList(byte[] Metainfo, ImmutableArray<string> Trackers, ImmutableArray<string> Peers);

/// <summary>What adding somebody's torrent comes to.</summary>
/// <param name="Name">The model's, as the owner gives it.</param>
/// <param name="Licence">SPDX; empty: as the model card among the files says.</param>
/// <param name="Magnet">The link with the hash alone, which tells the torrent from others.</param>
/// <param name="List">What is kept for the download.</param>
/// <param name="Files">What comes.</param>
internal sealed record TorrentPlan(
    ModelName Name, string Licence, string Magnet, TorrentList List, ImmutableArray<PublishedFile> Files)
{
    /// <summary>Sum of the files.</summary>
    public long Bytes => Files.Sum(file => file.Bytes);

    /// <summary>
    /// What it was added as before, where others or this node have all of that; null: it is to be fetched.
    /// </summary>
    public Entry? Preserved { get; init; }

    /// <summary>Checks what was asked for, before anybody is asked.</summary>
    /// <exception cref="ControlException">There is no name, or something of it is wrong.</exception>
    public static void Check(TorrentOrder order, string called)
    {
        if (order.Name.Length == 0)
            throw ControlException.Usage(
                "no-name",
                $"a torrent does not say whose model it is{(called.Length > 0 ? $", only '{called}'" : "")}: "
                    + "add it with --name ORG/MODEL");
        AddPlan.Check(new AddOrder("/", order.Name, order.Licence, order.Revision, order.Copies));
    }

    /// <summary>Reads a .torrent.</summary>
    /// <param name="order">What was asked for.</param>
    /// <param name="metainfo">The .torrent, which has trackers of its own.</param>
    /// <param name="trackers">More of them.</param>
    /// <param name="peers">Who has it.</param>
    /// <param name="options">A daemon that stays on this machine asks nobody else, whatever a torrent says.</param>
    /// <exception cref="ControlException">It is none, or one that may not be fetched.</exception>
    public static TorrentPlan Of(
        TorrentOrder order, byte[] metainfo, IEnumerable<string> trackers, IEnumerable<IPEndPoint> peers,
        DaemonOptions options)
    {
        var torrent = PublishedTorrent.Parse(metainfo, out var reason)
            ?? throw ControlException.Usage("bad-torrent", $"this torrent cannot be fetched: {reason}");
        Check(order, torrent.Name);
        var licence = AddPlan.GivenLicence(order.Licence);
        if (licence.Length == 0 && !torrent.Files.Any(file => file.Path.Equals("README.md", StringComparison.Ordinal)))
            throw CatalogueMatch.NoLicence(order.Name, "");
        var asked = torrent.Trackers.Concat(trackers).Distinct(StringComparer.Ordinal)
            .Where(url => !options.StaysOnLoopback || IsNear(url));
        var list = new TorrentList(
            metainfo, [.. asked], [.. Allowed(peers, options).Select(peer => peer.ToString())]);
        return new TorrentPlan(ModelName.Parse(order.Name, out _)!, licence, MagnetOf(metainfo), list, torrent.Files);
    }

    /// <summary>Those that this daemon may connect to.</summary>
    public static IEnumerable<IPEndPoint> Allowed(IEnumerable<IPEndPoint> peers, DaemonOptions options) =>
        peers.Where(peer => !options.StaysOnLoopback || IPAddress.IsLoopback(peer.Address));

    /// <summary>Whether a tracker is on this machine, by its address alone.</summary>
    public static bool IsNear(string url) => Uri.TryCreate(url, UriKind.Absolute, out var at)
        && IPAddress.TryParse(at.DnsSafeHost, out var address) && IPAddress.IsLoopback(address);

    private static string MagnetOf(byte[] metainfo)
    {
        try
        {
            var hash = LibtorrentMetainfo.Describe(metainfo).Key;
            return hash.Length == 40 ? $"magnet:?xt=urn:btih:{hash}" : $"magnet:?xt=urn:btmh:1220{hash}";
        }
        catch (TorrentEngineException e)
        {
            throw ControlException.Usage("bad-torrent", $"this torrent cannot be fetched: {e.Message}");
        }
    }
}
