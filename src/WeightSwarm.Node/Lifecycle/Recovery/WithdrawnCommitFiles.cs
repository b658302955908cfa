using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>The withdrawn commits of one model that <c>catalogue.delete-withdrawn</c> covers.</summary>
internal sealed record CommitDeletionOrder(CatalogueEntry Entry, CommitList Commits)
{
    /// <summary>Whether it covers a commit of any copy of the entry. A copy that still lists it needs it.</summary>
    public bool Covers(CommitAttachment commit) => commit.IsWithdrawn && Commits.Find(commit) is not null;
}

/// <summary>
/// Deletes the files that only the commits of a <see cref="CommitDeletionOrder"/> have. The state folder keeps their
/// manifests, which identify those files on a disk that returns and in a backup that is restored.
/// </summary>
internal sealed class WithdrawnCommitFiles(NodeStore store, DonationLedger ledger)
{
    private AttachmentIndex Index => store.Content.Attachments;

    /// <summary>Whether the files of all commits that this node stores of a model are known.</summary>
    public bool KnowsNeededFiles(Hash256 model) => store.Entries.Get(model) is not { } local
        || local.Attachments.All(commit => Index.FindFiles(local, commit) is not null);

    /// <summary>Lists the state folder's files that the orders cover, and that nothing else needs.</summary>
    /// <param name="orders">At most one for each model.</param>
    /// <param name="others">The network's entries, and those that are offered or proposed.</param>
    public HashSet<Hash256> FindInState(IReadOnlyList<CommitDeletionOrder> orders, IEnumerable<CatalogueEntry> others)
    {
        var byModel = orders.ToDictionary(order => order.Entry.ModelId);
        var names = orders.Select(order => order.Entry.Model).ToHashSet();
        var found = orders.Where(order => KnowsNeededFiles(order.Entry.ModelId))
            .SelectMany(order => ListContents(order.Entry, order.Commits.All)).Where(store.Content.HasAnyCopy)
            .Except(orders.SelectMany(order => order.Commits.All, (_, commit) => commit.ManifestHash)).ToHashSet();
        // Files that stay are found again in every pass, and most of them are needed by their own model.
        var entries = orders.Select(order => order.Entry).Concat(store.Entries.Snapshot.Values).Concat(others);
        foreach (var entry in entries.TakeWhile(_ => found.Count > 0))
        {
            var order = byModel.GetValueOrDefault(entry.ModelId);
            found.ExceptWith(ListContents(entry, entry.Commits.All.Where(commit => order?.Covers(commit) != true)));
            found.ExceptWith([entry.ManifestHash, entry.MetainfoHash, entry.ProofHash ?? default]);
            // A published site keeps the card of each release here.
            if (names.Contains(entry.Model)) found.ExceptWith(ListNamedFiles(entry.ManifestHash));
        }
        return found;
    }

    /// <summary>Lists the files that a stored manifest names; none if the content is absent or no manifest.</summary>
    public IEnumerable<Hash256> ListNamedFiles(Hash256 content) =>
        Manifest.Parse(store.Content.Read(content).Bytes).Manifest?.Files.Select(file => file.Sha256) ?? [];

    /// <summary>Deletes an order's files from one of its model's folders, and returns whether it could.</summary>
    /// <exception cref="IOException">The disk fails.</exception>
    public bool TryDeleteOnDisk(CommitDeletionOrder order, Guid donation, string saveFolder)
    {
        var onDisk = new RecoverableModel(order.Entry.ModelId, [saveFolder]);
        if (RecoveryMetadataImporter.ImportCommits(store, onDisk) is not { } entry || !KnowsNeededFiles(entry.ModelId))
            return false;
        // A disk that was taken over may have commits whose manifests this node never needed.
        foreach (var commit in entry.Commits.All.Where(one => store.Content.GetStoredSize(one.ManifestHash) is null))
            if (onDisk.ReadAttached(new(commit.ManifestHash, Manifest.MaxBytes)) is { } manifest)
                store.Content.Put(manifest);

        var byIsCovered = entry.Commits.All.ToLookup(order.Covers);
        var covered = byIsCovered[true].Where(commit => Index.FindFiles(entry, commit) is not null);
        // The manifests go last, so that the disk alone can tell what an interrupted deletion has left.
        var paths = ListNames(covered).Except(ListNames(byIsCovered[false])).Reverse()
            .SelectMany(onDisk.ListPaths).ToList();
        foreach (var path in paths)
        {
            var bytes = RecoveryFileBatch.Measure(path);
            ScratchFiles.DeleteCommitFile(path);
            ledger.AddUsed(donation, -bytes, path);
        }
        foreach (var folder in paths.Select(Path.GetDirectoryName).Distinct()) DiskFiles.FlushFolder(folder!);
        return true;

        IEnumerable<string> ListNames(IEnumerable<CommitAttachment> commits) => ListContents(entry, commits)
            .Select(CommitAttachment.GetFileName).Concat(commits.Select(RecoveryMetadataFiles.GetChecksumsName));
    }

    private IEnumerable<Hash256> ListContents(CatalogueEntry entry, IEnumerable<CommitAttachment> commits) =>
        commits.SelectMany(commit => Index.List(entry, commit), (_, content) => content.Hash);
}
