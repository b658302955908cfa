using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Dependencies;
using WeightSwarm.Import.Downloads;
using WeightSwarm.Import.Follow;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Diagnostics;

/// <summary>Notes the models that cannot load, because the catalogue lacks what their current commit needs.</summary>
internal sealed class MissingDependencyDiagnostics(ChosenHubs hubs, DownloadJobManager jobs) : IDiagnosticSource
{
    private const int MaxDescribed = 5;

    private volatile Findings _last = new([], []);

    private sealed record Findings(List<CatalogueEntry> Entries, List<(string Reference, ModelCommit[] Users)> Missing);

    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot)
    {
        if (snapshot?.Reach?.View is not { } view) yield break;
        var (findings, entries) = (_last, view.Models.Select(model => model.Entry));
        if (!entries.SequenceEqual<CatalogueEntry>(findings.Entries, ReferenceEqualityComparer.Instance))
            _last = findings = new([.. entries], FindMissing(view.Models));
        var fetching = jobs.Fetching.ToHashSet(StringComparer.OrdinalIgnoreCase);
        var missing = findings.Missing.FindAll(one => !fetching.Contains(ModelReference.Parse(one.Reference).Name));
        foreach (var (reference, users) in missing.Take(MaxDescribed))
            yield return new(
                DiagnosticKinds.DependencyMissing, reference,
                $"{SentenceFormatter.JoinFirst([.. users.Select(user => user.Model)])} cannot load without " +
                $"{reference}, which is not in the network",
                SuggestAdd(reference, hubs.FindOption(users[0].Model)));
        if (missing.Count > MaxDescribed)
            yield return new(
                DiagnosticKinds.DependencyMissing, "",
                $"The network lacks {Plural.Format(missing.Count - MaxDescribed, "more model")} that others need",
                "`weightswarm health --wide` names them");
    }

    /// <summary>Lists each missing dependency with the commits that need it, the most needed first.</summary>
    internal static List<(string Reference, ModelCommit[] Users)> FindMissing(IReadOnlyList<ModelView> models)
    {
        var catalogue = new DependencyCatalogue(models);
        var current = models.Select(model => model.Entry).Where(DependencyCatalogue.MayNeedOthers).ListCommits()
            .Select(commit => commit.Model).Distinct().Order(StringComparer.Ordinal)
            .Select(catalogue.FindCurrent).OfType<ModelCommit>();
        var missing =
            from commit in current
            from reference in DependencyWalk.ListReferences(commit.Related)
            where !catalogue.Has(reference)
            group (reference, commit) by DependencyWalk.GetKey(reference) into same
            orderby same.Count() descending
            select (same.First().reference, same.Select(one => one.commit).ToArray());
        return [.. missing];
    }

    private static RemedyList SuggestAdd(string reference, string hub)
    {
        var option = hub.Length == 0 ? "" : HubServerUrl.FormatOption(hub);
        var action = new RemedyAction(
            RemedyActionKind.Add, $"add {ShellQuoting.Quote(reference)} --with-needed{option}",
            $"Add {ModelReference.Parse(reference).Name}")
        {
            Subjects = [reference],
            Value = hub,
        };
        return action.Suggest(command => $"Add it with {command}", "You see its size and licence first");
    }
}
