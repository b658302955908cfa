using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.Networking.Finding;

/// <summary>A stranger's unchecked entries for a name, and the BitTorrent port at the address that answered.</summary>
public sealed record FinderListing(List<CatalogueEntry> Entries, IPEndPoint Seeder)
{
    /// <summary>The claimed port of its gateway; 0 for none.</summary>
    public uint GatewayPort { get; init; }

    /// <summary>The claimed URLs of its gateway, which may be any text.</summary>
    public IReadOnlyList<string> GatewayUrls { get; init; } = [];
}
