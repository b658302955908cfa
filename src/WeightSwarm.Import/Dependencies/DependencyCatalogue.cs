using System.Collections.Concurrent;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Import.Dependencies;

/// <summary>
/// Finds what a loader would get for a dependency. An index keeps the cost of each name independent of the catalogue's
/// size. Thread-safe.
/// </summary>
public sealed class DependencyCatalogue(IReadOnlyList<ModelView> models)
{
    private readonly ConcurrentDictionary<string, ResolvedName> _resolved = new();

    private ILookup<string, ModelView> ByName => field ??= models
        .SelectMany(model => ListNames(model.Entry), (model, name) => (model, name))
        .ToLookup(one => one.name, one => one.model, StringComparer.OrdinalIgnoreCase);

    /// <summary>Resolves a <see cref="RequiredModel.Reference"/>.</summary>
    public ResolvedName Resolve(string reference) => _resolved.GetOrAdd(reference, ResolveUncached);

    /// <summary>Whether the catalogue answers for a name and revision.</summary>
    public bool Has(string reference) => Resolve(reference).Commit is not null;

    /// <summary>Whether it answers with more than a selection, which may lack the files that are needed.</summary>
    internal bool HasAllFiles(string reference) =>
        Resolve(reference).Commit is { Completeness: not ModelFileSetCompleteness.Selection } commit
        && !commit.Revision.Contains('+', StringComparison.Ordinal);

    /// <summary>Whether any commit of an entry has a dependency, which is cheaper than finding main.</summary>
    internal static bool MayNeedOthers(CatalogueEntry entry) =>
        entry.WeightMetadata is { Related.Required.IsEmpty: false }
        || entry.Attachments.Any(commit => commit.Related is not null);

    /// <summary>Returns the commit that a model's name leads to, even if only another branch is catalogued.</summary>
    internal ModelCommit? FindCurrent(string model)
    {
        var name = Resolve(model);
        return name.Commit ?? name.Revisions.FirstOrDefault()?.Best;
    }

    private ResolvedName ResolveUncached(string text)
    {
        var reference = ModelReference.Parse(text);
        if (reference.Revision.Length == 0) reference = reference with { Revision = GitRef.Main };
        // A former name is recorded in one entry, but leads to every revision of its model.
        var candidates = ByName[LegacyModelNames.Resolve(reference.Name)]
            .Select(model => model.Entry.Model).Distinct().SelectMany(name => ByName[name])
            .DistinctBy(model => model.Entry.ModelId).ToDictionary(model => model.Entry.ModelId);
        var scope = new NameScope(candidates.Values.Select(model => model.Entry).ListCommits())
        {
            IsRequest = true,
            GetAddedMs = entry => candidates[entry.ModelId].AddedMs,
        };
        return ModelReferenceResolver.Resolve(reference.Format(), scope);
    }

    private static IEnumerable<string> ListNames(CatalogueEntry entry) => entry.Aliases.Names.Append(entry.Model)
        .Union(entry.Aliases.Commits.Select(alias => alias.Model))
        .Union(entry.Attachments.Select(commit => commit.Model));
}
