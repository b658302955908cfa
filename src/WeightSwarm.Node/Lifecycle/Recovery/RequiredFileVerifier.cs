using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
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
    NodeStore store, StateFileRepairer repairer, RecoveryMetadataUpdateLoop disks, ModelContentProvider contents,
    AttachmentFetcher attachments, CommitProofProvider proofs, SwarmHandle swarm) : IRequiredFileVerifier
{
    public async Task<IReadOnlyList<BadFile>> VerifyAsync(Hash256 model, CancellationToken cancellation)
    {
        if (store.Entries.Get(model) is not { } stored) return [];
        var declined = stored.Attachments.Where(commit => attachments.IsDeclined(new(stored, commit))).ToList();
        var entry = declined.Count == 0 ? stored
            : stored with { Attachments = stored.Attachments.RemoveRange(declined) };
        var (bad, dials) = (new List<BadFile>(), true);
        foreach (var file in repairer.FindBad(entry, hashesAll: true, cancellation))
        {
            var problem = BadFile.NoCopy;
            try
            {
                if (!repairer.TryRepair(entry, file)) await FetchAsync(entry, file, dials, cancellation);
            }
            catch (Exception e) when (e is CommandException || Disk.IsError(e))
            {
                problem = $"it cannot be replaced: {e.Message}";
            }
            var isRepaired = store.Content.IsIntact(file.Hash);
            if (!isRepaired) repairer.OnLost(file);
            // Unreachable holders would otherwise cost a timeout for each file.
            dials &= isRepaired;
            bad.Add(new BadFile(file, store.Content.GetPath(file.Hash), isRepaired ? "" : problem));
        }
        bad.AddRange(await disks.VerifyAsync(model, cancellation));
        bad.RemoveAll(one => IsRejectedProof(entry, one.File));
        if (declined.Count > 0) RemoveUnneeded(bad, entry);
        return bad.ConvertAll(one => NameCommitInRemedy(entry, one));
    }

    private void RemoveUnneeded(List<BadFile> bad, CatalogueEntry entry)
    {
        var needed = RequiredFile.List(entry, file => store.Content.Read(file.Hash).Bytes).ToLookup(file => file.Hash);
        bad.RemoveAll(one => one.File is { } file && !needed.Contains(file.Hash));
    }

    // Adding the model again reaches only the commits that its history has.
    private static BadFile NameCommitInRemedy(CatalogueEntry entry, BadFile bad) =>
        bad is { Problem: BadFile.NoCopy, File.Commit: { } commit }
            ? bad with { Problem = $"no intact copy was found. {CommitMessages.SuggestFetch(new(entry, commit))}" }
            : bad;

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

    // A node does not keep a proof that it has found to be false.
    private bool IsRejectedProof(CatalogueEntry entry, RequiredFile? file) =>
        file is { Kind: RequiredFileKind.Proof } && proofs.FindRejection(new(entry, file.Commit)) is not null;
}
