using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Export.Restore;
using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Control.Client;

/// <summary>Handles <c>find ORG/MODEL[@COMMIT] --anywhere</c> in the caller's process.</summary>
/// <param name="name">The model as the user named it, perhaps with a quantisation's tag.</param>
/// <param name="files">The user's patterns; empty for all files.</param>
/// <param name="formatCommand">Returns the command that gets some patterns of a commit.</param>
public sealed class FindAnywhereHandler(
    string name, IReadOnlyList<string> files, Func<NameQuery, IEnumerable<string>, string> formatCommand)
{
    private const int MaxListed = 200, MaxMissing = 16, MaxTaggedFiles = 1000;

    private readonly (ModelReference Reference, string Tag) _typed = ModelReference.Parse(name).SplitTag();

    /// <summary>Lists the commits of a name, each with what its copies have together.</summary>
    /// <exception cref="CommandException">The name is invalid, or nothing is found.</exception>
    public async Task<V1.FindAnywhereOutput> RunAsync(StandaloneOptions options, CancellationToken cancellation)
    {
        var query = NameQuery.Parse(name) with { Globs = FilePatterns.Parse(files) };
        var engines = TemporaryEngineFactory.CreateStandalone(options.ToNetwork());
        using var search = new NameSearch(query, engines, options.Time);
        var (claims, copies) = await SearchAsync(search, cancellation);
        var copiesByCommit = copies.ToLookup(copy => CommitClaim.From(copy.Holder, copy.Commit).Commit);
        var nowMs = options.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var output = new V1.FindAnywhereOutput { Name = query.Repository };
        foreach (var claimed in Rank(claims, _typed.Reference.Revision).Take(MaxListed))
        {
            var found = Map(claimed, nowMs);
            var commit = query with { Commit = found.Commit };
            if (copiesByCommit.Contains(found.Commit)) AddCoverage(found, commit, [.. copiesByCommit[found.Commit]]);
            else found.Command = formatCommand(commit, _typed.Tag.Length == 0 ? files : files.Append(TagPattern));
            output.Found.Add(found);
        }
        return output;
    }

    // Stands for a quantisation whose file names are unknown.
    private string TagPattern => $"**/*{_typed.Tag}*";

    private static async Task<(List<CommitClaim> Claims, List<FoundCopy> Copies)> SearchAsync(
        NameSearch search, CancellationToken cancellation)
    {
        if (search.Query.Commit.Length == 0) return await search.SurveyAsync(cancellation);
        var copies = await search.ListCopiesAsync(cancellation);
        return (copies.ConvertAll(copy => CommitClaim.From(copy.Holder, copy.Commit)), copies);
    }

    private static V1.CommitAnywhere Map(List<CommitClaim> claims, long nowMs)
    {
        var largest = claims.MaxBy(claim => claim.Bytes)!;
        return new V1.CommitAnywhere
        {
            Commit = largest.Commit,
            Files = (uint)largest.Files,
            Bytes = (ulong)largest.Bytes,
            Addresses = { claims.Select(claim => $"{claim.Holder}").Distinct().Order(StringComparer.Ordinal) },
            MainMs = (ulong)Math.Min(claims.Max(claim => claim.MainMs), nowMs),
        };
    }

    private void AddCoverage(V1.CommitAnywhere found, NameQuery query, List<FoundCopy> copies)
    {
        var all = CommitCoverage.Combine(query with { Globs = [] }, copies);
        (found.Files, found.Bytes) = ((uint)all.Files.Length, (ulong)all.Files.Sum(file => file.Bytes));
        found.Checked = true;
        found.Missing.Add(all.Missing.Take(MaxMissing).Select(PlainText.Sanitise));
        if (_typed.Tag.Length > 0) query = query with { Globs = [.. query.Globs, .. SelectTag(all)] };
        var isTagUnmatched = _typed.Tag.Length > 0 && query.Globs.IsEmpty;
        var selected = query.Globs.IsEmpty ? all : CommitCoverage.Combine(query, copies);
        if (isTagUnmatched || selected.Files.IsEmpty)
        {
            found.Problem = "none of the selected files was found";
            return;
        }
        found.Command = formatCommand(query, SelectionPatterns.List(query, selected));
        if (selected.MissingWanted.IsEmpty) return;
        found.CanLoad = MissingFiles.Judge(query, selected).ToName();
        found.Problem = $"partial, {MissingFiles.DescribeLack(query, selected)}";
    }

    private IEnumerable<FileGlob> SelectTag(CommitCoverage all) => CompanionFileFinder
        .SelectQuantisation([.. all.Paths, .. all.Missing], _typed.Tag)
        .Where(path => path.Length <= ModelPath.MaxPathBytes).Take(MaxTaggedFiles).Select(path => new FileGlob(path));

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
