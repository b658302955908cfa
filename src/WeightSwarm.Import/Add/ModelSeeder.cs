using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Add;

/// <summary>Stores a hashed model's metadata, and hands its files to the replica loop for seeding.</summary>
public sealed class ModelSeeder(
    NodeStore store, ReplicaWorkQueue replicas, ModelContentProvider contents, DonationLedger ledger,
    IReplicaOperations operations)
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
        // A rule that finds files which are already stored here must not make them eligible for a handover.
        var (id, isFollowed) = (content.Entry.ModelId, add.IsUnattended);
        if (!isFollowed || store.Models.ListFolders(id).Count == 0) ledger.Intake.SetFollowed(id, isFollowed);
        return add.Provenance.Donation is { } donation
            ? operations.ImportAsync(content, donation, add.Scan.Root, cancellation)
            : replicas.AdoptAsync(content, add.Scan.Root, [.. model.Files.Select(file => file.Fingerprint)]);
    }

    private void StoreMetadata(HashedModel model)
    {
        store.Content.Put(model.Manifest.ToBytes().Span);
        store.Content.Put(model.MetainfoBytes.Span);
    }
}
