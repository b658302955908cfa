using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Export.Restore;
using WeightSwarm.Import.Anywhere.Collecting;
using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Control.Replies;

/// <summary>Describes a commit that was restored from strangers, by its files and not by any holder's claims.</summary>
internal static class CollectedCommitMapper
{
    public static V1.RestoreResult Map(
        NameQuery query, CollectedCommit collected, string folder, RestoreOutcome outcome)
    {
        var (result, coverage) = (RestoreReplyMapper.Map(folder, outcome), collected.Coverage);
        var model = collected.Source is { } source ? ModelReplyMapper.Map(null, [source.Commit])[0]
            : new V1.ModelInfo { Name = DatasetName.ToCatalogueName(query.Repository) };
        (model.Revision, model.Files, model.Bytes) = (query.Commit, result.Files, result.Bytes);
        model.Extent = coverage.Missing.IsEmpty ? "commit" : "selection";
        if (coverage.Missing.IsEmpty) model.Missing = null;
        model.Warnings.Clear();
        model.Warnings.Add(ListWarnings(collected, folder));
        result.Model = model;
        if (coverage.MissingWanted.IsEmpty) return result;
        result.Missing.Add(coverage.MissingWanted.Select(PlainText.Sanitise));
        result.CanLoad = MissingFiles.Judge(query, coverage).ToName();
        var wasMoreOffered = collected.Found.Files.Length > coverage.Files.Length;
        result.Problem = wasMoreOffered
            ? $"only part of the commit has arrived: it {MissingFiles.DescribeLack(query, coverage)}"
            : MissingFiles.Describe(query, coverage);
        return result;
    }

    private static IEnumerable<string> ListWarnings(CollectedCommit collected, string folder)
    {
        var found = RestoreReplyMapper.Inspect(folder, collected.Files.Select(file => file.Path), followLinks: true);
        if (found.Hazards.Any(hazard => hazard.Label == ModelSafetyLabels.DangerousPickle))
            yield return ModelWarnings.DangerousPickle;
        foreach (var hazard in found.Hazards.DistinctBy(hazard => hazard.Label))
            yield return PlainText.Sanitise($"{hazard.Label}: '{hazard.File}' {hazard.Reason}");
        foreach (var error in found.Errors.Take(1))
            yield return PlainText.Sanitise($"broken: '{error.File}': {error.Message}");
        var unproved = collected.Coverage.MissingWanted
            .Where(path => ModelPath.Validate(path) is null && Path.Exists(Path.Combine(folder, path)))
            .Select(PlainText.Sanitise).ToList();
        if (unproved.Count > 0)
            yield return "already in the folder, but not proved to match the commit, so counted as missing: " +
                SentenceFormatter.JoinFirst(unproved);
        if (!collected.Coverage.MissingWanted.IsEmpty || collected.Found.Missing.IsEmpty) yield break;
        var names = collected.Found.Missing.Select(PlainText.Sanitise).ToList();
        yield return $"only part of the commit was found: it lacks {SentenceFormatter.JoinFirst(names)}";
    }
}
