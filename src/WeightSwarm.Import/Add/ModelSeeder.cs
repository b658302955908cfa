using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Add;

/// <summary>Stores a hashed model's metadata, and hands its files to the replica loop for seeding.</summary>
public sealed class ModelSeeder(
    NodeStore store, ReplicaWorkQueue replicas, ModelContentProvider contents, IReplicaOperations operations)
{
    /// <summary>Seeds the files as a replica of the catalogue entry that they match.</summary>
    /// <exception cref="CommandException">No reachable node has the entry's .torrent.</exception>
    internal async Task SeedCopyAsync(
        PendingModelAdd add, CatalogueEntry entry, HashedModel model, CancellationToken cancellation)
    {
        // Files hashed under another name or revision give the same .torrent apart from its name.
        if (model.Metainfo.InfoHashV2 != entry.ModelId && ModelName.Parse(entry.Model, out _) is { } name)
            model = model.WithTorrentName(name.GetTorrentName(entry.Revision));
        StoreMetadata(model);
        var (content, problem) = await contents.GetAsync(entry, cancellation);
        if (content is null) throw new CommandException(ErrorCode.NoMetainfo, problem);
        await HoldAsync(add, content, model, cancellation);
        store.ImportHashes.Delete(add.TorrentName);
    }

    /// <summary>Seeds a new model before announcing it, so that no node looks for data that is not there yet.</summary>
    internal async Task SeedNewAsync(
        PendingModelAdd add, CatalogueEntry entry, HashedModel model, Func<Task> announce,
        CancellationToken cancellation)
    {
        StoreMetadata(model);
        await HoldAsync(add, new ModelContent(entry, model.Manifest, model.Metainfo), model, cancellation);
        await announce();
        await replicas.ReconcileAsync();
        store.ImportHashes.Delete(add.TorrentName);
    }

    private Task HoldAsync(PendingModelAdd add, ModelContent content, HashedModel model, CancellationToken cancellation)
    {
        if (add.Provenance.Donation is not { } donation)
            return replicas.AdoptAsync(content, add.Scan.Root, [.. model.Files.Select(file => file.Fingerprint)]);
        var slices = SliceSet.All(content.Entry.Slices).Except(ListUnstoredSlices(content, add.Provenance));
        // A download in the state folder has only small files.
        return slices.IsEmpty || donation == Guid.Empty ? Task.CompletedTask
            : operations.ImportAsync(content, donation, add.Scan.Root, slices, cancellation);
    }

    private static SliceSet ListUnstoredSlices(ModelContent content, FileProvenance provenance) => SliceSet.Create(
        from file in content.Metainfo.Files
        where provenance.PartialFiles.ContainsKey(file.Path)
        let stored = (int)(provenance.PartialFiles[file.Path] / content.Metainfo.PieceLength)
        from slice in content.Entry.GetSlices(file.FirstPiece + stored, file.Pieces - stored)
        select slice);

    private void StoreMetadata(HashedModel model)
    {
        store.Content.Put(model.Manifest.ToBytes().Span);
        store.Content.Put(model.MetainfoBytes.Span);
    }
}
