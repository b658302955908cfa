using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;

namespace WeightSwarm.Node.Export.Endpoint;

/// <summary>A revision of a model, identified by commit as client tools expect.</summary>
/// <param name="Model">ORG/MODEL.</param>
/// <param name="Commit">40 hex digits. For a revision that is not a commit, the start of its info-hash.</param>
/// <param name="AddedMs">When it was catalogued, in Unix milliseconds; 0 if long ago.</param>
/// <param name="Entries">More than one if different files of the commit were added separately.</param>
internal sealed record CataloguedRevision(string Model, string Commit, long AddedMs, ImmutableArray<Entry> Entries)
{
    private const int CommitLength = 40, MinPrefix = 7, BranchLength = 8;

    /// <summary>The branch name under which an older revision is listed.</summary>
    public string Branch => $"ws/{Commit[..BranchLength]}";

    /// <summary>
    /// Returns all revisions of the named model, newest first; empty if the name is unknown or ambiguous. The name may
    /// differ in case, or omit the organisation.
    /// </summary>
    public static IReadOnlyList<CataloguedRevision> FindAll(
        string name, ImmutableArray<ModelReplicationSnapshot> catalogue)
    {
        var named = catalogue.Where(model => model.Entry.Model == name).ToList();
        if (named.Count == 0) named = [.. catalogue.Where(model => EqualsIgnoreCase(model.Entry.Model, name))];
        if (named.Count == 0 && !name.Contains('/', StringComparison.Ordinal))
            named = [.. catalogue.Where(model => EqualsIgnoreCase(model.Entry.Model.Split('/')[^1], name))];
        if (named.Select(model => model.Entry.Model).Distinct().Count() != 1) return [];
        return
        [
            .. named.GroupBy(model => GetCommit(model.Entry)).Select(same => new CataloguedRevision(
                    same.First().Entry.Model, same.Key, same.Max(model => model.AddedMs),
                    [.. same.Select(model => model.Entry)]))
                .OrderByDescending(revision => revision.AddedMs)
                .ThenBy(revision => revision.Commit, StringComparer.Ordinal),
        ];
    }

    /// <summary>
    /// Finds a revision by commit, commit prefix, branch or catalogue revision name; null if none matches. The
    /// revisions must be ordered newest first, and <c>main</c> is the newest.
    /// </summary>
    public static CataloguedRevision? Find(IReadOnlyList<CataloguedRevision> revisions, string name)
    {
        if (name is "main" or "HEAD" or "refs/heads/main") return revisions.Count > 0 ? revisions[0] : null;
        var exact = revisions.FirstOrDefault(revision => revision.Commit == name || revision.Branch == name
            || revision.Entries.Any(entry => entry.Revision == name));
        if (exact is not null || name.Length < MinPrefix) return exact;
        var prefixMatches = revisions.Where(r => r.Commit.StartsWith(name, StringComparison.OrdinalIgnoreCase))
            .ToList();
        return prefixMatches.Count == 1 ? prefixMatches[0] : null;
    }

    /// <summary>
    /// Returns the commit id reported to clients for a catalogue entry: its Git commit if it has one, otherwise the
    /// start of its info-hash.
    /// </summary>
    public static string GetCommit(Entry entry) =>
        GitCommitProofVerifier.GetCommitId(entry.Revision) ?? entry.ModelId.ToString()[..CommitLength];

    private static bool EqualsIgnoreCase(string left, string right) =>
        left.Equals(right, StringComparison.OrdinalIgnoreCase);
}
