using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Provenance;

namespace WeightSwarm.Import.Hubs;

/// <summary>Decides whether the repository that a hub serves under a name is the one that the catalogue has.</summary>
internal static class RepositoryIdentity
{
    /// <summary>
    /// Compares a repository's id with those catalogued under a name. Returns null if either side has none, as entries
    /// from before 0.5 and from folders do.
    /// </summary>
    public static bool? IsOther(IEnumerable<ModelView> models, string name, string? id)
    {
        var ids = SelectNamed(models, name).Select(model => model.Entry.RepositoryId).Except([""]).ToList();
        return ids.Count == 0 || string.IsNullOrEmpty(id) ? null : !ids.Contains(id);
    }

    /// <summary>Like the other overload, but without ids, decides by <see cref="IsYounger"/>.</summary>
    public static bool IsOther(IEnumerable<ModelView> models, string name, HubModel served, long skewMs)
    {
        // A folder without a commit may have been added before its first upload.
        var named = SelectNamed(models, name)
            .Where(model => GitCommitProofVerifier.GetCommitId(model.Entry.Revision) is not null).ToList();
        return IsOther(named, name, served.Id) ?? IsYounger(named, served.CreatedMs, skewMs);
    }

    /// <summary>Whether a repository was created, in Unix milliseconds, after all its supposed revisions.</summary>
    public static bool IsYounger(IReadOnlyList<ModelView> revisions, long createdMs, long skewMs) =>
        revisions.Count > 0 && revisions.All(model => model.AddedMs + skewMs < createdMs);

    private static IEnumerable<ModelView> SelectNamed(IEnumerable<ModelView> models, string name) => models.Where(
        model => model.Entry.Attachments.Select(commit => commit.Model).Append(model.Entry.Model)
            .Contains(name, StringComparer.OrdinalIgnoreCase));
}
