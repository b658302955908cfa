using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.OriginChecks;

namespace WeightSwarm.Web.Publishing;

/// <summary>
/// Removes an entry's origin and source unless they are known to reveal no member's address, local path or credentials.
/// <c>memberHosts</c> holds the members' IP addresses and host names.
/// </summary>
internal sealed class EntryRedactor(IReadOnlySet<string> memberHosts)
{
    public CatalogueEntry Redact(CatalogueEntry entry) => entry with
    {
        // A network that mirrors the entry gets all of the files first.
        IsArriving = false,
        Origin = IsPublicUrl(entry.Origin) ? entry.Origin : "",
        Source = entry.IsDataset ? DatasetName.ToSource(entry.Repository)!
            : IsPublicUrl(entry.Source) ? entry.Source : GetOllamaName(entry),
    };

    /// <summary>Returns a source of the form [[HOST/]NAMESPACE/]MODEL:TAG, without a private host.</summary>
    private string GetOllamaName(CatalogueEntry entry)
    {
        var segments = entry.Source.Split('/');
        if (segments.Length > 3 || segments.Contains("") || entry.Source.Contains('@')
            || segments[^1].Split(':') is not [{ Length: > 0 } name, _]
            || !entry.Model.Contains(name, StringComparison.OrdinalIgnoreCase)) return "";
        var hasHost = segments.Length == 3 || (segments.Length == 2 && segments[0].AsSpan().ContainsAny('.', ':'));
        return hasHost && !IsPublicUrl($"https://{segments[0]}") ? string.Join('/', segments[1..]) : entry.Source;
    }

    private bool IsPublicUrl(string text)
    {
        // The parser rejects user names, passwords and queries.
        if (OriginUrl.Parse(text, out _)?.Host.TrimEnd('.') is not { } host) return false;
        // A loopback address identifies nobody.
        return IPAddress.TryParse(host, out var address)
            ? IPAddress.IsLoopback(address)
                || (IpAddressPrefix.IsPublic(address) && !memberHosts.Contains($"{address}"))
            : PublicCommits.IsPublicHost(host) && !memberHosts.Contains(host);
    }
}
