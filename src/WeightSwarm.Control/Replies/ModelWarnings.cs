using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Import.Sites;

namespace WeightSwarm.Control.Replies;

/// <summary>Words what someone must know before using a model, for its page and for the commands alike.</summary>
public static class ModelWarnings
{
    /// <summary>Like <see cref="List(CatalogueEntry)"/>, with what a site reports about its network's copies.</summary>
    public static IEnumerable<string> List(SiteModel model) => model.IsLost
        ? List(model.Entry).Append("The site's network has no complete copy. If you have one, please seed it")
        : List(model.Entry);

    /// <summary>Returns sentences without a final full stop, the most serious first.</summary>
    public static IEnumerable<string> List(CatalogueEntry entry)
    {
        if (entry.WeightMetadata?.Hazards.Contains(ModelSafetyLabels.DangerousPickle) == true)
            yield return "It contains a dangerous pickle file, which can run arbitrary code when it is loaded";
        if (ModelMetadataReplyMapper.MapMissingFiles(entry) is { } missing)
            yield return $"Incomplete: it was added with {Plural.Format(missing.Count, "file")} missing";
        if (entry.WeightMetadata is { BrokenFiles: > 0 and var broken })
            yield return $"It was added with {Plural.Format(broken, "weight file")} in an invalid format";
        if (entry.Completeness == ModelFileSetCompleteness.Selection)
            yield return "Only selected files of this commit are preserved";
    }
}
