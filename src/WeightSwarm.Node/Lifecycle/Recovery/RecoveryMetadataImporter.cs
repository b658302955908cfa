using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>
/// Copies the recovery metadata of a donated folder into the node's database, so that the node can verify and serve the
/// model files without any peer. Nothing is added to a catalogue.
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
            if (!isAdopted || !IsStored(id)) Import(new RecoverableModel(id, [folder]), isAdopted);
            if (!IsStored(id)) unknown.Add(id);
        }
        return unknown;
    }

    /// <summary>Copies what the store lacks of an entry's attached commits from a model's folder.</summary>
    internal static void ImportAttachments(ContentAddressedStore store, CatalogueEntry entry, string folder)
    {
        var model = new Lazy<RecoverableModel>(() => new(entry.ModelId, [folder]));
        try
        {
            foreach (var content in entry.Attachments.SelectMany(commit => store.Attachments.List(entry, commit)))
                if (store.GetSize(content.Hash) is null && model.Value.ReadAttached(content) is { } bytes)
                    store.PutAttached(bytes);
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
        if (model.Load() is not ({ Entry: var entry } content, _) || model.ReadTorrent(entry) is not { } torrent)
            return;
        // This node's network may use a different slice size from the one that wrote the files.
        if (!isAdopted && SliceSizeDetector.Detect(content.Metainfo, model.Folders[0], model) is { } slicePieces)
            ModelDiskLayout.SaveSliceSize(model.Folders[0], slicePieces);
        store.Content.Put(torrent);
        store.Content.Put(content.Manifest.ToBytes().Span);
        if (model.ReadProof(entry) is { } proof
            && CommitProofProvider.Check(proof, entry.Revision, content.Manifest).Proof is not null)
            store.Content.Put(proof);
        ImportAttachments(store.Content, entry, model.Folders[0]);
        if (store.Entries.Get(model.Id) is not null) return;
        if (!model.IsKnownPublic()) store.Offers.Restrict(model.Id, OfferRestriction.Private);
        if (model.Entries.Any(e => !e.Active))
            store.Offers.Restrict(model.Id, OfferRestriction.Withdrawn);
        // Saved last, because the replica layer starts as soon as it sees the entry.
        store.Entries.Save(entry with { Active = model.Entries.Any(e => e.Active) });
    }
}
