using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Import.Sites;

namespace WeightSwarm.Control.Replies;

/// <summary>Words what someone must know before using a model, for its page and for the commands alike.</summary>
public static class ModelWarnings
{
    internal const string DangerousPickle =
        "It contains a dangerous pickle file, which can run arbitrary code when it is loaded";

    /// <summary>Like <see cref="List(ModelCommit)"/>, with what a site reports about its network's copies.</summary>
    public static IEnumerable<string> List(SiteModel model, ModelCommit? commit = null)
    {
        var warnings = List(commit ?? model.Entry.FirstCommit);
        return !model.IsLost ? warnings
            : warnings.Append("The site's network has no complete copy. If you have one, please seed it");
    }

    /// <summary>Returns sentences without a final full stop, the most serious first.</summary>
    public static IEnumerable<string> List(ModelCommit commit)
    {
        if (commit.Hazards.Contains(ModelSafetyLabels.DangerousPickle)) yield return DangerousPickle;
        if (ModelMetadataReplyMapper.MapMissingFiles(commit.Entry) is { } missing)
            yield return $"Incomplete: it was added with {Plural.Format(missing.Count, "file")} missing";
        if (commit.Entry.WeightMetadata is { BrokenFiles: > 0 and var broken })
            yield return $"It was added with {Plural.Format(broken, "weight file")} in an invalid format";
        if (commit.Completeness == ModelFileSetCompleteness.Selection)
            yield return "Only selected files of this commit are preserved";
    }

    /// <summary>Names the entries that a name covers, for a command that acts only on its commit.</summary>
    public static IEnumerable<string> ListOthers(IEnumerable<CoveredCommit> others) =>
        from other in others
        let largest = other.Files.MaxBy(file => file.Bytes)
        select $"the name also covers {(largest is null ? "other files" : $"'{PlainText.Sanitise(largest.Path)}'")}, " +
            $"not included here; for that, specify {$"{other.Commit.ModelId}"[..12]} ({other.Commit.Entry.ShortName})";
}
