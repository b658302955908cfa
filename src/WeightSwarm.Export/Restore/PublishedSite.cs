using System.Net.Sockets;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Import.Sites;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Restore;

/// <summary>
/// A site that the user named, with its verified catalogue. Its redirects, seeders, gateways and origins may be on the
/// LAN or on loopback only if the site itself is.
/// </summary>
public sealed record PublishedSite(
    SiteAddress Address, SiteCatalogue Catalogue, SiteReader Reader, RestrictedHttpClient Client,
    OutboundAddressPolicy Policy)
{
    private static readonly OutboundAddressPolicy _internet = new(true, false, false), _lan = new(false, true, false),
        _loopback = new(false, false, true);

    /// <summary>The site's link, pinned to the key that signed its catalogue.</summary>
    public string PinnedLink => (Address with { Key = Catalogue.Key }).ToString();

    /// <summary>The entries of the site's models.</summary>
    public ImmutableArray<CatalogueEntry> Entries { get; } = [.. Catalogue.Models.Select(model => model.Entry)];

    /// <summary>The labels of <see cref="Entries"/>.</summary>
    public ModelLabels Labels { get; } = new(Catalogue.Models.Select(model => model.Entry));

    private ProxySettings? Proxies { get; init; }

    /// <summary>Reads a site's catalogue. The caller must dispose <see cref="Client"/>.</summary>
    /// <exception cref="CommandException">The site is unreachable, or fails verification.</exception>
    public static async Task<PublishedSite> OpenAsync(
        SiteAddress address, ProxyEnvironmentVariables variables, DaemonOptions network, TimeProvider time,
        CancellationToken cancellation)
    {
        var url = address.Root;
        var connector = new InterfaceBoundConnector(network);
        IPAddress[] addresses = [];
        try
        {
            // A proxy resolves names itself, so nothing is known about where such a site is.
            if (url.HostNameType != UriHostNameType.Dns || url.IsLoopback || variables.Bypasses(url)
                || variables.GetProxyText(url).Length == 0)
                addresses = await connector.ResolveAsync(url.IdnHost, cancellation);
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            throw new CommandException(ErrorCode.SiteUnreachable, $"cannot reach {url}: {e.Message}; check the URL");
        }
        var policy = ChoosePolicy(addresses);
        if (policy == _internet) addresses = [.. addresses.Where(one => !_lan.Allows(one) && !_loopback.Allows(one))];
        var proxies = new ProxySettings { Caller = variables };
        var client = new RestrictedHttpClient(
            new OutboundHttpConnector(() => policy, connector, proxies)
            {
                Pinned = addresses.Length == 0 ? null : (url.IdnHost, addresses),
            });
        try
        {
            var reader = new SiteReader(client, address, time);
            return new PublishedSite(address, await reader.ReadCatalogueAsync(cancellation), reader, client, policy)
            {
                Proxies = proxies,
            };
        }
        catch
        {
            client.Dispose();
            throw;
        }
    }

    /// <summary>Returns the addresses to which a site at <paramref name="addresses"/> may direct the client.</summary>
    internal static OutboundAddressPolicy ChoosePolicy(IPAddress[] addresses) => addresses.Length == 0 ? _internet
        : addresses.All(_loopback.Allows) ? _loopback
        : _internet with { Private = addresses.All(_lan.Allows) };

    /// <summary>Whether the site may direct the client to a seeder at this address.</summary>
    public bool AllowsSeeder(IPAddress address) =>
        _internet.Allows(address) || Policy.Allows(address)
        || Client.Router.Pinned?.Addresses.Contains(address) == true;

    /// <summary>Lists the site's gateways and origin for a model; none if it does not list the model.</summary>
    internal IEnumerable<ListedWebSeed> ListWebSeeds(ModelContent content, InterfaceBoundConnector connector) =>
        Entries.FirstOrDefault(entry => entry.ModelId == content.Entry.ModelId) is not { } listed ? []
        : GatewayUrl.ListWebSeeds(
            Catalogue.Gateways, listed.Origin, content,
            new OutboundHttpConnector(() => Policy, connector, Proxies) { Pinned = Client.Router.Pinned });

    /// <summary>Replaces the link or info-hash of a listed v1-only torrent with its model's id.</summary>
    public string ResolveVersion1(string text)
    {
        var hash = MagnetLink.Parse(text)?.InfoHashes.Last() ?? text;
        return hash.Length == 2 * Sha1.Size && Catalogue.Models.FirstOrDefault(
            model => model.Version1Magnet.Contains($"btih:{hash}", StringComparison.OrdinalIgnoreCase)) is { } found
            ? found.Entry.ModelId.ToString() : text;
    }

    /// <summary>Whether the site has the file list and the small files of an attached commit.</summary>
    /// <exception cref="CommandException">The site is unreachable, or a file list is forged.</exception>
    public async Task<bool> HasAttachedAsync(ModelCommit commit, CancellationToken cancellation)
    {
        if (!await Reader.HasAttachedAsync(commit, commit.ManifestHash, cancellation)) return false;
        var own = await Reader.ReadManifestAsync(commit, cancellation);
        var torrent = await Reader.ReadManifestAsync(commit.Entry.FirstCommit, cancellation);
        foreach (var file in CommitAttachment.ListFiles(own, torrent))
            if (!await Reader.HasAttachedAsync(commit, file.Sha256, cancellation))
                return false;
        return true;
    }

    /// <summary>Resolves a name against this site alone.</summary>
    /// <exception cref="CommandException">A file list is forged, or one that is needed cannot be read.</exception>
    public async Task<ResolvedName> ResolveAsync(
        string text, ImmutableArray<FileGlob> globs, CancellationToken cancellation)
    {
        var scope = new NameScope(Entries.ListCommits())
        {
            GetAddedMs = entry => Catalogue.Models.First(model => model.Entry.ModelId == entry.ModelId).AddedMs,
        };
        CommandException? error = null;
        var name = await NameLookup.ResolveAsync(ResolveVersion1(text), scope, globs, async commit =>
        {
            try
            {
                return (await Reader.ReadManifestAsync(commit, cancellation), "");
            }
            catch (CommandException e) when (e.ExitCode != ExitCode.VerificationFailed)
            {
                // Another entry may have the requested files.
                error = e;
                return (null, e.Message);
            }
        });
        return name is { Commit: null, Unread.Length: > 0 } ? throw error! : name;
    }
}
