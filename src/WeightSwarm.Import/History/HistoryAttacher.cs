using WeightSwarm.Core.Content.Models;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads;
using WeightSwarm.Import.HuggingFace;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.History;

/// <summary>
/// Attaches one earlier commit. Nobody has reviewed it, so whatever <c>add</c> would only note rules it out.
/// </summary>
internal sealed class HistoryAttacher(
    CommitAttacher attacher, HubCommitAttacher files, LicenceInheritance licences, CatalogueService catalogue,
    ContentAddressedStore store, SwarmHandle swarm)
{
    /// <summary>
    /// Attaches a commit, and returns null or the reason why it is left out. <paramref name="selection"/> has the paths
    /// to keep, and is null for all.
    /// </summary>
    /// <exception cref="CommandException">The hub fails, the node is paused, or its state disk is full.</exception>
    public async Task<string?> TryAttachAsync(
        HubHistory history, HuggingFaceModel model, IReadOnlySet<string>? selection, CancellationToken cancellation)
    {
        var head = history.Head;
        var paths = model.Files.Select(file => file.Path).Where(path => selection?.Contains(path) != false).ToList();
        if (paths.Count == 0) return "it has none of the selected files";
        var request = new HuggingFaceAddRequest(model.Name, new AddOptions())
        {
            Files = paths.ConvertAll(path => $"/{path}"),
        };
        var licence = await licences.ApplyAsync(
            await history.ReadLicenceAsync(model, cancellation), [model.Name, head.Repository], cancellation);
        var plan = HuggingFaceAddPlan.Create(request, history.Target, model with { Licence = licence });
        if (plan.Licence.Length == 0) return "it has no licence";
        // The hub may have renamed the repository since.
        var commit = plan.Commit with { Model = head.Model, IsHistory = true };
        if (await attacher.FindEntryAsync(commit, cancellation) is not { } torrent)
            return ModelLicence.AreSame(plan.Licence, head.Entry.Licence)
                ? "it has other weights" : $"its licence is {plan.Licence}";
        var lacksWeights = !commit.Files.Any(file => file.IsWeights)
            && CommitFile.From(torrent.Manifest.Files).Exists(file => file.IsWeights);
        if (lacksWeights) return "it has no weights";
        if (!await catalogue.IsAuthorAsync(torrent.Entry.FirstCommit, cancellation))
            return "another curator catalogued its weights";
        return await FetchAndPublishAsync(history, plan with { SharedWeights = torrent }, commit, cancellation);
    }

    private async Task<string?> FetchAndPublishAsync(
        HubHistory history, HuggingFaceAddPlan plan, NewCommit commit, CancellationToken cancellation)
    {
        var (torrent, entry) = (plan.SharedWeights!, plan.SharedWeights!.Entry);
        var bytesLeft = HistoryRule.GetMaxBytes(entry) - store.Attachments.CountBytes(entry);
        string? secret = null;
        if (await files.FetchFilesAsync(plan, history.Client, bytesLeft, MayStore, cancellation) is not { } manifest)
            return secret ?? "its files are too large";
        if (attacher.Describe(torrent, commit, manifest, proof: null) is not { } attachment)
            return "it has other weights";
        var snapshot = await swarm.RequireSnapshotAsync(cancellation);
        var declines = (snapshot.View?.Nodes.Values ?? []).Select(node => node.Declines).Append(snapshot.Declines);
        if (HistoryRule.HasHarmfulLabel(entry, attachment, declines))
            return $"it would label the model as {string.Join(", ", attachment.Hazards)}";
        if (await history.FetchProofAsync(plan.Model.Commit, manifest, cancellation) is { } proof)
        {
            if (SecretScanner.Find(proof.Commit.Span) is { } found) return $"its message {found}";
            var bytes = proof.ToBytes();
            if (HubCommitAttacher.FindMismatch(bytes, plan, manifest) is { } mismatch) return mismatch;
            attachment = attachment with { ProofHash = store.PutAttached(bytes) };
        }
        await attacher.PublishAsync(entry, attachment, AddTrigger.History, cancellation);
        return null;

        bool MayStore(string path, byte[] content)
        {
            secret = HistoryRule.FindSecret(path, content);
            return secret is null;
        }
    }
}
