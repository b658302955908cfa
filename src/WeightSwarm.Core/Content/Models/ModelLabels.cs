using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// Tells apart the entries that have selected files of one repository, as ORG/MODEL:SELECTION. Commands accept each
/// label as a name. Immutable.
/// </summary>
/// <param name="entries">The entries among which a label must be unique.</param>
public sealed class ModelLabels(IEnumerable<CatalogueEntry> entries)
{
    private const int MaxLength = 64;

    private readonly ILookup<string, CatalogueEntry> _byName = entries.ToLookup(entry => entry.Model);

    /// <summary>Returns NAME[@REVISION][:SELECTION], without the parts that are empty.</summary>
    public static string Format(string name, string selection, string revision = "")
    {
        // A revision's suffix identifies the same files as the selection.
        var rest = selection.Length > 0 ? $"{revision.Split('+')[0]}:{selection}" : revision;
        return revision.Length > 0 ? $"{name}@{rest}" : name + rest;
    }

    /// <summary>
    /// Returns the text for <see cref="CatalogueEntry.Selection"/>: the quantisations, or else the names of the weight
    /// files, joined by '+'. Empty unless the files are a selection.
    /// </summary>
    public static string DescribeWeights(Manifest manifest, ModelFileSetCompleteness extent)
    {
        var tags = GgufQuantisationSelector.ListTags(manifest.Files.Select(file => file.Path));
        // A cache rarely has all quantisations of a repository, but usually has all of its other weights.
        var isCachedQuantisation = extent == ModelFileSetCompleteness.Unconfirmed && !tags.IsEmpty;
        if (extent != ModelFileSetCompleteness.Selection && !isCachedQuantisation) return "";
        var names = manifest.Files.Where(file => WeightFiles.IsWeights(file.Path, file.Bytes))
            .Select(file => GetWeightsName(file.Path)).Distinct();
        return string.Join('+', tags.IsEmpty ? names : tags);
    }

    /// <summary>Returns what follows the colon; empty for a whole commit, and if no other entry has the name.</summary>
    public string GetSelection(CatalogueEntry entry)
    {
        if (!entry.IsSelection) return "";
        var others = _byName[entry.Model].Where(other => other.ModelId != entry.ModelId);
        if (!others.Any()) return "";
        var isTaken = others.Any(other => other.Selection.Equals(entry.Selection, StringComparison.OrdinalIgnoreCase)
            && other.FirstCommit.Id == entry.FirstCommit.Id);
        return entry.Selection.Length == 0 || isTaken ? GetShortId(entry) : entry.Selection;
    }

    /// <summary>Returns the entry's name with its <see cref="GetSelection"/>.</summary>
    public string GetLabel(CatalogueEntry entry) => Format(entry.Model, GetSelection(entry));

    /// <summary>Whether a tag is one that <see cref="GetSelection"/> can return for the entry.</summary>
    internal static bool HasSelection(CatalogueEntry entry, string tag) => entry.IsSelection
        && (tag.Equals(entry.Selection, StringComparison.OrdinalIgnoreCase) || tag == GetShortId(entry));

    /// <summary>Whether a text can follow the colon of a name without quotes, and fits in a table.</summary>
    internal static bool IsValidSelection(string text) => text.Length <= MaxLength
        && text != GgufQuantisationSelector.DefaultTag
        && text.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '-' or '+');

    private static string GetShortId(CatalogueEntry entry) =>
        $"{entry.ModelId}"[..ModelReferenceResolver.MinPrefixLength];

    private static string GetWeightsName(string path)
    {
        var whole = SplitFilePartName.Parse(path)?.OriginalPath ?? path;
        if (ShardFileName.Parse(whole) is { } shard) whole = shard.Stem[..^1] + shard.Extension;
        var file = ModelPath.GetFileName(whole);
        var stem = file.LastIndexOf('.') is > 0 and var dot ? file[..dot] : file;
        // Names such as diffusion_pytorch_model are the same in every folder and format.
        if (!stem.EndsWith("model", StringComparison.Ordinal)) return stem;
        return whole.Split('/') is [.., var folder, _] ? folder : file;
    }
}
