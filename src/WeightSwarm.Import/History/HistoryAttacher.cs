using WeightSwarm.Core.Content.Models;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads.Hub;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.History;

/// <summary>
/// Attaches one earlier commit. Nobody has reviewed it, so it must pass <see cref="HistoryFileRule"/>, and whatever
/// <c>add</c> would only note rules it out.
/// </summary>
/// <remarks>
/// Its methods return null, or the reason why the commit is left out. They throw <see cref="CommandException"/> if the
/// hub fails, the node is paused, or its state disk is full.
/// </remarks>
internal sealed class HistoryAttacher(
    CommitAttacher attacher, HubCommitAttacher files, LicenceInheritance licences, CatalogueService catalogue,
    StoredCommitReader stored, ModelContentProvider contents, ContentAddressedStore store, SwarmHandle swarm)
{
    /// <summary>Attaches a commit. <paramref name="selection"/> has the paths to keep, and is null for all.</summary>
    public async Task<string?> TryAttachAsync(
        HubHistory history, HubModel model, IReadOnlySet<string>? selection, CancellationToken cancellation)
    {
        var head = history.Head;
        if (CreateRequest(model, selection) is not { } request) return "it has none of the selected files";
        var licence = await licences.ApplyAsync(
            await history.ReadLicenceAsync(model, cancellation), [model.Name, head.Repository], cancellation);
        var plan = HubAddPlan.Create(request, history.Target, model with { Licence = licence });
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

    /// <summary>Downloads the files, file list and proof that this node lacks of an attached commit.</summary>
    public async Task<string?> TryRepairAsync(
        HubHistory history, ModelCommit known, IReadOnlySet<string>? selection, CancellationToken cancellation)
    {
        const string Differs = "the hub's files differ from the catalogued ones";
        var (torrent, problem) = await contents.GetAsync(known.Entry, cancellation);
        if (torrent is null) return problem;
        var model = await history.ReadAsync(known.Id, cancellation);
        if (CreateRequest(model, ModelName.IsCommit(known.Revision) ? null : selection) is not { } request)
            return Differs;
        var plan = HubAddPlan.Create(request, history.Target, model) with { SharedWeights = torrent };
        if (plan.Revision != known.Revision) return Differs;
        var manifest = await files.FetchFilesAsync(
            plan, history.Client, CommitAttachment.MaxTotalBytes, (_, _) => true, cancellation);
        if (manifest?.Hash != known.ManifestHash) return Differs;
        store.PutAttached(manifest.ToBytes().Span);

        if (known.ProofHash is not { } proofHash || store.GetSize(proofHash) is not null) return null;
        var proof = (await history.FetchProofAsync(known.Id, manifest, cancellation))?.ToBytes();
        if (proof is not null && Hash256.Compute(proof) == proofHash) store.PutAttached(proof);
        return null;
    }

    private static HubAddRequest? CreateRequest(HubModel model, IReadOnlySet<string>? selection)
    {
        var paths = model.Files.Select(file => file.Path).Where(path => selection?.Contains(path) != false).ToList();
        return paths.Count == 0 ? null
            : new(model.Name, new AddOptions()) { Files = paths.ConvertAll(path => $"/{path}") };
    }

    private async Task<string?> FetchAndPublishAsync(
        HubHistory history, HubAddPlan plan, NewCommit commit, CancellationToken cancellation)
    {
        var (torrent, entry) = (plan.SharedWeights!, plan.SharedWeights!.Entry);
        var rule = new HistoryFileRule(
            stored.ListAddedFiles(entry, torrent.Manifest), await history.ListNamedCodeAsync(plan.Model, cancellation));
        if (rule.FindForbidden(commit.Files) is { } listed) return HistoryFileRule.Explain(listed);

        var bytesLeft = HistoryRule.GetMaxBytes(entry) - store.Attachments.CountBytes(entry);
        string? refusal = null;
        if (await files.FetchFilesAsync(plan, history.Client, bytesLeft, MayStore, cancellation) is not { } manifest)
            return refusal ?? "its files are too large";
        // The hub lists no SHA-256 for a small file, and one that this node had already was not downloaded.
        if (rule.FindForbidden(CommitFile.From(manifest.Files)) is { } hashed) return HistoryFileRule.Explain(hashed);
        if (attacher.Describe(torrent, commit, manifest, proof: null) is not { } attachment)
            return "it has other weights";
        var snapshot = await swarm.RequireSnapshotAsync(cancellation);
        var declines = (snapshot.View?.Nodes.Values ?? []).Select(node => node.Declines).Append(snapshot.Declines);
        if (HistoryRule.HasHarmfulLabel(new ModelCommit(entry, attachment), declines))
            return $"it is labelled {string.Join(", ", attachment.Hazards)}";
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
            var isAllowed = rule.Allows(new CommitFile(path, content.Length, $"{Hash256.Compute(content)}"));
            refusal = isAllowed ? HistoryRule.FindSecret(path, content) : HistoryFileRule.Explain(path);
            return refusal is null;
        }
    }
}
