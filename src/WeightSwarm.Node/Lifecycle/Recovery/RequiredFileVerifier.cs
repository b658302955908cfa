using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>Verifies and repairs everything that a restore of a local model needs, except its weights.</summary>
public interface IRequiredFileVerifier
{
    /// <summary>
    /// Reads a model's files in the state folder and on each available donated disk, and replaces the bad ones from
    /// the other place or from peers. Returns those that were bad; none if this node does not store the model.
    /// </summary>
    Task<IReadOnlyList<BadFile>> VerifyAsync(Hash256 model, CancellationToken cancellation);
}

internal sealed class RequiredFileVerifier(
    NodeStore store, IReadOnlyReplicaTable table, RecoveryMetadataUpdateLoop disks, ModelContentProvider contents,
    AttachmentFetcher attachments, CommitProofProvider proofs, SwarmHandle swarm) : IRequiredFileVerifier
{
    public async Task<IReadOnlyList<BadFile>> VerifyAsync(Hash256 model, CancellationToken cancellation)
    {
        if (store.Entries.Get(model) is not { } entry) return [];
        var (bad, dials) = (new List<BadFile>(), true);
        foreach (var file in FindBad(entry, hashesAll: true, cancellation))
        {
            var problem = BadFile.NoCopy;
            try
            {
                if (!TryRepairLocally(entry, file)) await FetchAsync(entry, file, dials, cancellation);
            }
            catch (Exception e) when (e is CommandException || Disk.IsError(e))
            {
                problem = $"it cannot be replaced: {e.Message}";
            }
            var isRepaired = store.Content.IsIntact(file.Hash);
            if (!isRepaired) OnLost(file);
            // Unreachable holders would otherwise cost a timeout for each file.
            dials &= isRepaired;
            bad.Add(new BadFile(file, store.Content.GetPath(file.Hash), isRepaired ? "" : problem));
        }
        bad.AddRange(await disks.VerifyAsync(model, cancellation));
        bad.RemoveAll(one => IsRejectedProof(entry, one.File));
        return bad;
    }

    /// <summary>Rereads a model's files in the state folder, and repairs those that this node has elsewhere.</summary>
    public void Scrub(CatalogueEntry entry, bool hashesAll, CancellationToken cancellation)
    {
        foreach (var file in FindBad(entry, hashesAll, cancellation))
            if (!TryRepairLocally(entry, file))
                OnLost(file);
    }

    private IEnumerable<RequiredFile> FindBad(CatalogueEntry entry, bool hashesAll, CancellationToken cancellation)
    {
        foreach (var file in RequiredFile.List(entry, listing => store.Content.Read(listing.Hash).Bytes))
        {
            cancellation.ThrowIfCancellationRequested();
            var isSkipped = !hashesAll && store.Content.GetStoredSize(file.Hash) > MetadataScrubSchedule.SmallBytes;
            if (!isSkipped && !store.Content.IsIntact(file.Hash)) yield return file;
        }
    }

    private bool TryRepairLocally(CatalogueEntry entry, RequiredFile file)
    {
        if (store.Content.TryRepair(file.Hash)) return true;
        // The user's own folder has no recovery folder, but a loaded model's manifest is in memory.
        if (table.GetContent(entry.ModelId)?.Manifest is not { } loaded || loaded.Hash != file.Hash) return false;
        try
        {
            store.Content.Put(loaded.ToBytes().Span);
            return true;
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            return false;
        }
    }

    private async Task FetchAsync(CatalogueEntry entry, RequiredFile file, bool dials, CancellationToken cancellation)
    {
        var commit = new ModelCommit(entry, file.Commit);
        if (file is { Commit: not null, Kind: not RequiredFileKind.Proof })
        {
            await attachments.FetchAsync(commit, dials, cancellation);
            return;
        }
        var holders = dials ? await swarm.GetHoldersAsync(entry.ModelId, cancellation) : [];
        var (content, _) = await contents.GetAsync(commit, holders, cancellation);
        if (content is not null && file.Kind == RequiredFileKind.Proof)
            await proofs.GetAsync(content, holders, cancellation);
    }

    private void OnLost(RequiredFile file)
    {
        // A state folder that is full still reads the .torrent from the donated disk.
        if (file.Kind == RequiredFileKind.Torrent && store.Content.Read(file.Hash).Bytes is null)
            store.Content.Metainfos.ReportLost(file.Hash);
    }

    // A node does not keep a proof that it has found to be false.
    private bool IsRejectedProof(CatalogueEntry entry, RequiredFile? file) =>
        file is { Kind: RequiredFileKind.Proof } && proofs.FindRejection(new(entry, file.Commit)) is not null;
}
