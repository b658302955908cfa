using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Content.Models;

/// <summary>Suggests names to a user whose text matches no model, or several.</summary>
public static class ModelNameHints
{
    private const int MaxSuggestions = 3;

    /// <summary>
    /// Suggests up to three similar names, closest first. If only the revision is wrong, suggests the name with its
    /// available revisions.
    /// </summary>
    public static ImmutableArray<string> Suggest(string text, IReadOnlyCollection<CatalogueEntry> entries)
    {
        var address = ModelReference.Parse(text);
        if (address.Revision.Length > 0 && ModelReferenceResolver.Find(address.Name, entries) is [_, ..] others)
            return [.. others.Select(one => one.ShortName).Distinct().Take(MaxSuggestions)];
        // Some programs name one file of a repository as "ORG/MODEL:Q4_K_M".
        var wanted = DatasetName.ToCatalogueName(address.Name.Split(':')[0]);
        var hasSlash = wanted.Contains('/', StringComparison.Ordinal);
        return NameSuggestions.Find(
            wanted, entries.Select(entry => entry.Model), name => ComputeDistance(name, wanted, hasSlash));
    }

    /// <summary>
    /// Returns a distinct label for each entry: NAME@REVISION[:SELECTION], or an info-hash prefix with details if
    /// several entries have the same name and revision.
    /// </summary>
    public static IEnumerable<string> FormatDistinctNames(IReadOnlyCollection<ModelCommit> entries)
    {
        var byName = entries.ToLookup(one => one.ShortName);
        var labels = new ModelLabels(entries.Select(one => one.Entry));
        return entries.Select(entry => byName[entry.ShortName].Count() == 1 && entry.Revision != GitRef.Main
            ? labels.GetSelection(entry.Entry) is [_, ..] selection && ModelName.IsCommit(entry.Revision.Split('+')[0])
                ? ModelLabels.Format(entry.Model, selection, entry.Id[..12]) : entry.ShortName
            : entry.IsAttached ? entry.ExactName
            : $"{entry.ModelId.ToString()[..12]} ({entry.ShortName}, " +
                $"{Plural.Format(entry.Files, "file", "files")}, {ByteSize.Format(entry.Bytes)})");
    }

    // Also compares the model name alone, in case the organisation is missing or wrong.
    private static int ComputeDistance(string name, string wanted, bool hasSlash)
    {
        var last = ModelPath.GetFileName(name);
        var own = hasSlash ? ModelPath.GetFileName(wanted) : wanted;
        var distance = NameSuggestions.ComputeDistance(own, last);
        return hasSlash ? Math.Min(NameSuggestions.ComputeDistance(wanted, name), distance + 1) : distance;
    }
}
