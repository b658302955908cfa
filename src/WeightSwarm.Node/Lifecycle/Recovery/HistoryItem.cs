using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>A file of a recovery folder that only history needs.</summary>
/// <param name="Name">Its name in the folder.</param>
/// <param name="Source">The content of the state folder from which it can be written again.</param>
/// <param name="Commit">The newest commit that has it.</param>
/// <param name="File">Null for the commit's checksum list, and if the commit was withdrawn.</param>
internal sealed record HistoryItem(string Name, Hash256 Source, CommitAttachment Commit, RequiredFile? File = null)
{
    /// <summary>
    /// Lists a model's items: the newest commit's first, and those of withdrawn commits last. No commit needs a later
    /// item than its own, so a folder that lacks the end of the list still restores the other commits.
    /// </summary>
    public static List<HistoryItem> List(
        CatalogueEntry entry, IEnumerable<RequiredFile> required, AttachmentIndex index)
    {
        if (!entry.Commits.All.Any(commit => commit.IsHistory)) return [];
        var byIsHistory = required.ToLookup(file => file.IsHistory);
        var files = byIsHistory[true].ToLookup(file => file.Commit!.ManifestHash);
        List<HistoryItem> items = [];
        foreach (var commit in entry.Attachments.Where(commit => commit.IsHistory).Reverse())
        {
            foreach (var file in files[commit.ManifestHash]) items.Add(new(file.Name, file.Hash, commit, file));
            items.Add(ForChecksums(commit));
        }
        foreach (var commit in entry.Commits.All.Where(commit => commit is { IsHistory: true, IsWithdrawn: true }))
        {
            foreach (var (hash, _) in index.List(entry, commit))
                items.Add(new(CommitAttachment.GetFileName(hash), hash, commit));
            items.Add(ForChecksums(commit));
        }

        var others = entry.Attachments.Where(commit => !commit.IsHistory).Select(RecoveryMetadataFiles.GetChecksumsName)
            .Concat(byIsHistory[false].Select(file => file.Name));
        return [.. items.ExceptBy(others, item => item.Name)];
    }

    private static HistoryItem ForChecksums(CommitAttachment commit) =>
        new(RecoveryMetadataFiles.GetChecksumsName(commit), commit.ManifestHash, commit);
}
