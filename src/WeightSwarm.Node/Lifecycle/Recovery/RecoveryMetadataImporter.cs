using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>
/// Copies the recovery metadata of a donated folder into the node's database, so that the node can verify and serve the
/// model files without any peer. Nothing is added to a catalogue. Files that the node loses later come back through
/// <see cref="RecoveryFolderFallback"/>.
/// </summary>
public sealed class RecoveryMetadataImporter(NodeStore store)
{
    /// <summary>
    /// Imports the recovery metadata that the database lacks, and returns the models for which neither the database nor
    /// the disk has usable metadata. Idempotent.
    /// </summary>
    internal IReadOnlyList<Hash256> Import(string donation, CancellationToken cancellation)
    {
        List<Hash256> unknown = [];
        foreach (var (id, folder) in DonationStructure.ListModels(donation))
        {
            cancellation.ThrowIfCancellationRequested();
            var isAdopted = store.Models.Find(new LocalModelKey(id, folder)) is not null;
            if (!isAdopted || store.Entries.Get(id) is null) Import(new RecoverableModel(id, [folder]), isAdopted);
            if (!IsStored(id)) unknown.Add(id);
        }
        return unknown;
    }

    /// <summary>Adds the commits that only a disk lists to the model's local entry, and returns that, if any.</summary>
    internal static CatalogueEntry? ImportCommits(NodeStore store, RecoverableModel model)
    {
        if (store.Entries.Get(model.Id) is not { } known) return null;
        var merged = model.AddCommitsTo(known);
        if (!ReferenceEquals(known, merged)) store.Entries.Attach(model.Id, merged.Commits.All);
        return merged;
    }

    private void ImportFiles(RecoverableModel model, CatalogueEntry entry)
    {
        try
        {
            foreach (var file in RequiredFile.List(entry, listing => store.Content.Read(listing.Hash).Bytes))
            {
                if (store.Content.IsIntact(file.Hash) || model.Read(file) is not { } bytes) continue;
                if (file.Commit is null) store.Content.Put(bytes);
                else store.Content.PutAttached(bytes);
            }
        }
        catch (CommandException)
        {
            // The state folder is nearly full. The weights must still be recovered, and these files stay on the disk.
        }
    }

    private bool IsStored(Hash256 model) => store.Entries.Get(model) is { } entry
        && store.Content.GetSize(entry.MetainfoHash) is not null
        && store.Content.GetSize(entry.ManifestHash) is not null;

    private void Import(RecoverableModel model, bool isAdopted)
    {
        if (ImportCommits(store, model) is { } known) ImportFiles(model, known);
        if (model.Load() is not ({ Entry: var entry } content, _)) return;
        // This node's network may use a different slice size from the one that wrote the files.
        if (!isAdopted && SliceSizeDetector.Detect(content.Metainfo, model.Folders[0], model) is { } slicePieces)
            ModelDiskLayout.SaveSliceSize(model.Folders[0], slicePieces);
        // The disk may have missed a withdrawal.
        ImportFiles(model, store.Entries.Get(model.Id) is { } local ? entry.MergeCommits(local) : entry);
        if (store.Entries.Get(model.Id) is not null) return;
        if (!model.IsKnownPublic()) store.Offers.Restrict(model.Id, OfferRestriction.Private);
        if (model.Entries.Any(e => !e.Active))
            store.Offers.Restrict(model.Id, OfferRestriction.Withdrawn);
        // Saved last, because the replica layer starts as soon as it sees the entry.
        store.Entries.Save(entry with { Active = model.Entries.Any(e => e.Active) });
    }
}
