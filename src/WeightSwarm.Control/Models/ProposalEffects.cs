using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Export.Endpoint;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Control.Models;

/// <summary>Describes what accepting a proposal would change, beyond adding a model.</summary>
internal static class ProposalEffects
{
    /// <summary>Returns a lower-case clause for each effect of accepting at a Unix time.</summary>
    public static IEnumerable<string> List(CatalogueProposal proposal, SwarmView view, bool wasWithdrawn, long nowMs)
    {
        var entry = proposal.ToAcceptedEntry(nowMs);
        var effects = proposal.AddsOnlyCommits ? [] : ListForModel(entry, view, wasWithdrawn).ToList();
        if (!entry.Attachments.IsEmpty)
            effects.Add($"adds {Plural.Format(entry.Attachments.Length, "commit")} with the same weights: " +
                SentenceFormatter.JoinFirst([.. entry.Attachments.Reverse().Select(one => one.Revision[..12])]));

        var accepted = view.Find(entry.ModelId) is { } known
            ? view.Models.Replace(known, known with { Entry = known.Entry.Attach(entry.Attachments) })
            : view.Models.Add(new ModelView(entry, [], []) { AddedMs = long.MaxValue });
        foreach (var commits in (proposal with { Entry = entry }).Commits.GroupBy(commit => commit.Model))
        {
            if (commits.Key != entry.Model) effects.Add($"also uses the name {commits.Key}");
            effects.AddRange(ListForName([.. commits], view, accepted));
        }
        return effects.Distinct();
    }

    private static IEnumerable<string> ListForModel(CatalogueEntry entry, SwarmView view, bool wasWithdrawn)
    {
        if (entry.Copies > 0 && entry.Copies != view.Policy.Copies)
            yield return $"asks for {Plural.Format(entry.Copies, "copy", "copies")} instead of {view.Policy.Copies}";
        if (wasWithdrawn) yield return "was withdrawn from the catalogue before";
        foreach (var hash in entry.Aliases.Torrents) yield return $"answers for the torrent {hash}";
    }

    private static IEnumerable<string> ListForName(
        List<ModelCommit> commits, SwarmView view, ImmutableArray<ModelView> accepted)
    {
        var entry = commits[0];
        var before = ServedModelLibrary.Resolve(view.Models, entry.Repository).Revisions;
        var isOwnName = view.Find(entry.ModelId)?.Entry.Model == entry.Model;
        if (!isOwnName && DescribeName(entry.Model, view, before) is { } clash) yield return clash;
        if (before.IsEmpty) yield break;
        var ids = commits.ConvertAll(one => one.Id);
        foreach (var commit in ids.Intersect(before.Select(revision => revision.Commit)))
            yield return $"claims the catalogued commit {commit[..12]}, and may be served for it";
        var related = before.SelectMany(one => one.Entries, (_, one) => one.ModelId).Append(entry.ModelId).ToHashSet();
        var current = view.Models.RemoveAll(model => !related.Contains(model.Entry.ModelId));
        accepted = accepted.RemoveAll(model => !related.Contains(model.Entry.ModelId));
        var refs = commits.SelectMany(commit => commit.Aliases.Refs, (_, one) => one.Name);
        foreach (var name in refs.Union([GitRef.Main, entry.Revision]))
        {
            // The endpoint's own lookup decides, so that the prediction cannot differ from what it will serve.
            var old = ServedModelLibrary.Resolve(current, entry.Repository, name).Revision;
            var next = ServedModelLibrary.Resolve(accepted, entry.Repository, name).Revision;
            if (old?.Commit == next?.Commit || (old is null && name != GitRef.Main)) continue;
            yield return (ids.Contains(next?.Commit ?? "") ? "becomes" : "changes") + $" {name} of {entry.Model}"
                + (old is null ? "" : $", which is now {old.Best.ShortName}");
        }
    }

    private static string? DescribeName(string name, SwarmView view, ImmutableArray<ModelRevision> served)
    {
        const StringComparison anyCase = StringComparison.OrdinalIgnoreCase;
        var names = view.Models.Select(model => model.Entry.Model).ToList();
        var (organisation, shortName) = (ModelPath.GetFolder(name), name[name.IndexOf('/')..]);
        if (names.Contains(name)) return "adds a revision to a catalogued name";
        if (names.Find(other => other.Equals(name, anyCase)) is { } twin) return $"differs only in case from {twin}";
        if (!served.IsEmpty) return $"takes a name that now refers to {served[0].Best.Model}";
        if (!names.Exists(other => other.StartsWith(organisation, StringComparison.Ordinal))
            && names.Find(other => other.StartsWith(organisation, anyCase)) is { } sibling)
            return $"has an organisation that differs only in case from that of {sibling}";
        return names.Find(other => other.EndsWith(shortName, anyCase)) is { } same
            ? $"shares its short name with {same}" : null;
    }
}
