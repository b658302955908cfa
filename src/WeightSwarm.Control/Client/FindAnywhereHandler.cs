using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Export.Restore;
using WeightSwarm.Import.Anywhere;
using WeightSwarm.Import.HuggingFace;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Control.Client;

/// <summary>Handles <c>find ORG/MODEL[@COMMIT] --anywhere</c> in the caller's process.</summary>
public static class FindAnywhereHandler
{
    private const int MaxListed = 200;

    /// <summary>Lists the claimed commits of a name, or the proved copies of a commit.</summary>
    /// <exception cref="CommandException">The name is invalid, or nothing is found.</exception>
    public static async Task<V1.FindAnywhereOutput> RunAsync(
        string name, StandaloneOptions options, CancellationToken cancellation)
    {
        var query = NameQuery.Parse(name);
        using var search = new NameSearch(query, options.ToNetwork(), options.Time);
        var found = query.Commit.Length == 0
            ? Rank(await search.ListClaimsAsync(cancellation), ModelReference.Parse(name).Revision)
                .Select(claims => Map(claims, coverage: null))
            : (await search.ListCopiesAsync(cancellation)).GroupBy(one => one.Commit.ManifestHash).Select(copies =>
                Map([.. copies.Select(copy => CommitClaim.From(copy.Holder, copy.Commit))], copies.First().Coverage));
        return new V1.FindAnywhereOutput { Name = query.Repository, Found = { found.Take(MaxListed) } };

        V1.CommitAnywhere Map(List<CommitClaim> claims, CommitCoverage? coverage)
        {
            var largest = claims.MaxBy(claim => claim.Bytes)!;
            var nowMs = options.Time.GetUtcNow().ToUnixTimeMilliseconds();
            return new V1.CommitAnywhere
            {
                Commit = largest.Commit,
                Files = (uint)largest.Files,
                Bytes = (ulong)largest.Bytes,
                Addresses = { claims.Select(claim => $"{claim.Holder}").Distinct().Order(StringComparer.Ordinal) },
                MainMs = (ulong)Math.Min(claims.Max(claim => claim.MainMs), nowMs),
                Checked = coverage is not null,
                Missing = { coverage?.Missing ?? [] },
                Command = (query with { Commit = largest.Commit }).FormatRestoreCommand(coverage?.Patterns ?? []),
            };
        }
    }

    /// <summary>
    /// Groups claims by commit. Those that start with <paramref name="prefix"/> come first. Then each subnet lists its
    /// commits in turn, newest first, so that one node cannot push the others' off the list.
    /// </summary>
    internal static IEnumerable<List<CommitClaim>> Rank(List<CommitClaim> claims, string prefix) => claims
        .GroupBy(claim => IpAddressPrefix.GetSubnet(claim.Holder.Address))
        .SelectMany(subnet => subnet.OrderByDescending(claim => claim.MainMs).Index())
        .GroupBy(turn => turn.Item.Commit)
        .OrderByDescending(commit => commit.Key.StartsWith(prefix, StringComparison.OrdinalIgnoreCase))
        .ThenBy(commit => commit.Min(turn => turn.Index)).ThenByDescending(commit => commit.Count())
        .Select(commit => commit.Select(turn => turn.Item).ToList());
}
