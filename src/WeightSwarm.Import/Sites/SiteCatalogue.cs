using WeightSwarm.Core.Content.Models;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Sites;

/// <summary>The catalogue of a published site.</summary>
/// <param name="Name">The network's name.</param>
/// <param name="UpdatedMs">When the publisher observed the models' health, in Unix milliseconds.</param>
/// <param name="Models">Models with distinct ids, in the order in which the site lists them.</param>
public sealed record SiteCatalogue(string Name, long UpdatedMs, IReadOnlyList<SiteModel> Models)
{
    /// <summary>The fingerprint of the key that signed the catalogue; set when it is read.</summary>
    public string Key { get; init; } = "";

    /// <summary>BitTorrent addresses, as HOST:PORT, that the publisher chose to list.</summary>
    public IReadOnlyList<string> Seeders { get; init; } = [];

    /// <summary>The gateways that serve the models over HTTP.</summary>
    public IReadOnlyList<GatewayUrl> Gateways { get; init; } = [];

    /// <summary>The invite to the site's network; null unless the publisher chose to list one.</summary>
    public NetworkInvite? Invite { get; init; }

    /// <summary>The publisher's host name, to try besides the invite's IP addresses; usually null.</summary>
    public HostAndPort? InviteAt { get; init; }
}

/// <summary>A model on a published site. Its health is the publisher's claim, which a reader cannot verify.</summary>
public sealed record SiteModel(CatalogueEntry Entry)
{
    /// <summary>When the network first catalogued the model, in Unix milliseconds.</summary>
    public long AddedMs { get; init; }

    /// <summary>The model's state, as <c>ls</c> names it.</summary>
    public string Health { get; init; } = "";

    /// <summary>Whether the site reports that its network cannot restore the weights.</summary>
    public bool IsLost => EnumNames.Parse<ModelLossRisk>(Health) == ModelLossRisk.Lost && Copies == 0;

    /// <summary>The model's number of copies when the site was published.</summary>
    public int Copies { get; init; }

    /// <summary>The number of copies that the network aims for.</summary>
    public int Target { get; init; }

    /// <summary>The result of the latest check of the model's origin.</summary>
    public string OriginState { get; init; } = "";

    /// <summary>Whether the origin no longer offers the model.</summary>
    public bool IsVanished { get; init; }

    /// <summary>The hybrid torrent's link, for other programs. A reader derives its own from the entry.</summary>
    public string Magnet { get; init; } = "";

    /// <summary>The v1 torrent's link; see <see cref="Magnet"/>.</summary>
    public string Version1Magnet { get; init; } = "";
}
