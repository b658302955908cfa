using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;

namespace WeightSwarm.Node.Export.Endpoint;

/// <summary>One revision of a model as tools name it: by a commit.</summary>
/// <param name="Model">ORG/MODEL.</param>
/// <param name="Commit">40 hexadecimal digits; of a revision that is no commit, the first of its info-hash.</param>
/// <param name="AddedMs">When it was catalogued, Unix milliseconds; 0: long ago.</param>
/// <param name="Entries">Several where parts of one commit were added one by one.</param>
internal sealed record CataloguedRevision(string Model, string Commit, long AddedMs, ImmutableArray<Entry> Entries)
{
    private const int CommitLetters = 40, MinPrefix = 7, BranchLetters = 8;

    /// <summary>How a revision that is not the newest is called among the branches.</summary>
    public string Branch => $"ws/{Commit[..BranchLetters]}";

    /// <summary>
    /// Every revision of the one model that a name means, the newest first; none where no model is meant. The name may
    /// be in other letter cases, or the model's own part alone where only one model has it.
    /// </summary>
    public static IReadOnlyList<CataloguedRevision> Of(string name, ImmutableArray<ModelView> catalogue)
    {
        var named = catalogue.Where(model => model.Entry.Model == name).ToList();
        if (named.Count == 0) named = [.. catalogue.Where(model => IsSame(model.Entry.Model, name))];
        if (named.Count == 0 && !name.Contains('/', StringComparison.Ordinal))
            named = [.. catalogue.Where(model => IsSame(model.Entry.Model.Split('/')[^1], name))];
        if (named.Select(model => model.Entry.Model).Distinct().Count() != 1) return [];
        return
        [
            .. named.GroupBy(model => CommitOf(model.Entry)).Select(same => new CataloguedRevision(
                    same.First().Entry.Model, same.Key, same.Max(model => model.AddedMs),
                    [.. same.Select(model => model.Entry)]))
                .OrderByDescending(revision => revision.AddedMs)
                .ThenBy(revision => revision.Commit, StringComparer.Ordinal),
        ];
    }

    /// <summary>The revision that is meant: <c>main</c> is the newest; null: there is no such one.</summary>
    /// <param name="revisions">Of one model, the newest first.</param>
    /// <param name="name">A commit or its beginning, a branch, or what the catalogue calls it.</param>
    public static CataloguedRevision? Find(IReadOnlyList<CataloguedRevision> revisions, string name)
    {
        if (name is "main" or "HEAD" or "refs/heads/main") return revisions.Count > 0 ? revisions[0] : null;
        var exact = revisions.FirstOrDefault(revision => revision.Commit == name || revision.Branch == name
            || revision.Entries.Any(entry => entry.Revision == name));
        if (exact is not null || name.Length < MinPrefix) return exact;
        var begun = revisions.Where(r => r.Commit.StartsWith(name, StringComparison.OrdinalIgnoreCase)).ToList();
        return begun.Count == 1 ? begun[0] : null;
    }

    /// <summary>The commit that tools know an entry by.</summary>
    public static string CommitOf(Entry entry) =>
        CommitCheck.CommitOf(entry.Revision) ?? entry.ModelId.ToString()[..CommitLetters];

    private static bool IsSame(string left, string right) => left.Equals(right, StringComparison.OrdinalIgnoreCase);
}
