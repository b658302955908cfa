using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Import.Add;

/// <summary>
/// Gives a commit the licence under which its repository is catalogued, while the tag and the licence files stay the
/// same. The catalogue is the only record of that decision, so it holds for every curator.
/// </summary>
public sealed class LicenceInheritance(SwarmHandle swarm, ModelContentProvider contents)
{
    private const int MaxCompared = 8;

    /// <summary>Returns the inherited licence, or else <paramref name="found"/>, for a repository's names.</summary>
    internal async Task<ModelLicence> ApplyAsync(ModelLicence found, string[] names, CancellationToken cancellation)
    {
        var revisions = ((await swarm.GetViewAsync(cancellation))?.Models ?? [])
            .Where(model => names.Contains(model.Entry.Repository, StringComparer.OrdinalIgnoreCase)).ToList();
        // A file list may have to come from another node.
        if (revisions.TrueForAll(model => model.Entry.Licence == found.Id)) return found;
        return await ApplyAsync(
            found, revisions,
            async commit => (await contents.GetAsync(commit, cancellation)).Content?.CommitManifest.Files ?? []);
    }

    /// <summary>Compares with the given revisions. An empty file list means that it is unavailable.</summary>
    internal static async Task<ModelLicence> ApplyAsync(
        ModelLicence found, IEnumerable<ModelView> revisions,
        Func<ModelCommit, Task<IReadOnlyList<ManifestFile>>> listFiles)
    {
        var newest = revisions.OrderByDescending(model => model.AddedMs)
            .SelectMany(model => new[] { model.Entry.ListCommits().Last(), model.Entry.FirstCommit }.Distinct());
        foreach (var commit in newest.Where(commit => HasSameTag(found, commit)).Take(MaxCompared))
            if (HasSameFiles(found, await listFiles(commit)))
                return found with { Id = commit.Entry.Licence, Problem = "", Conflict = "", IsInherited = true };
        return found;
    }

    // An older entry has no record of its tag. The files decide alone if the tag names no terms.
    private static bool HasSameTag(ModelLicence found, ModelCommit commit) => commit.LicenceTag is { } tag
        ? tag == found.Tag
        : commit.Entry.Licence == found.Id || commit.Entry.Licence == found.Tag
            || found is { Tag: "" or ModelLicence.Other, Files.Count: > 0 };

    private static bool HasSameFiles(ModelLicence found, IReadOnlyList<ManifestFile> files) => files.Count > 0
        && files.Where(file => ModelLicence.CoversWeights(file.Path)).Select(file => (file.Path, $"{file.Sha256}"))
            .ToHashSet().SetEquals(found.Files);
}
