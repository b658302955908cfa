using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add.Formats;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Add;

/// <summary>A commit that is about to be added, under its catalogue name and with its SPDX licence.</summary>
internal sealed record NewCommit(string Model, string Revision, string Licence, IReadOnlyList<CommitFile> Files)
{
    /// <inheritdoc cref="CatalogueEntry.RepositoryId"/>
    public string RepositoryId { get; init; } = "";

    /// <inheritdoc cref="CatalogueEntry.LicenceTag"/>
    public string? LicenceTag { get; init; }

    /// <summary>Whether its weights are in a folder on this machine, and so would cost no download.</summary>
    public bool IsLocal { get; init; }

    /// <inheritdoc cref="CatalogueEntry.WasPublic"/>
    public bool WasPublic { get; init; }

    /// <inheritdoc cref="CommitAttachment.IsHistory"/>
    public bool IsHistory { get; init; }

    public ModelAliases Aliases { get; init; } = ModelAliases.None;
}

/// <summary>
/// Attaches a commit to the entry that has its weights, whether it comes from a hub, a folder or another network.
/// </summary>
public sealed class CommitAttacher(
    SwarmHandle swarm, ModelContentProvider contents, ContentAddressedStore store, CatalogueService catalogue,
    CommitCurator curator, NetworkMembershipService network, PublishingTurns turns, OfferQueue offers,
    CommitReporter reporter, CommitDependencyReader dependencies, Clock clock)
{
    private const int MaxCompared = 32;

    /// <summary>Finds the entry that a commit is attached to or can be; null if it needs one of its own.</summary>
    /// <exception cref="CommandException">This node has no network.</exception>
    internal async Task<ModelContent?> FindEntryAsync(NewCommit commit, CancellationToken cancellation)
    {
        if (GitCommitProofVerifier.GetCommitId(commit.Revision) is not { } id) return null;
        var snapshot = await swarm.RequireSnapshotAsync(cancellation);
        var models = (snapshot.View?.Models ?? [])
            .RemoveAll(model => !IsSameRepository(model.Entry, commit) || !HasWeights(snapshot, model, commit.IsLocal));
        // A model that this node has proposed gains the commit too.
        models = models.AddRange(offers.ListPending()
            .Where(entry => IsSameRepository(entry, commit) && snapshot.View?.Find(entry.ModelId) is null)
            .Select(entry => new ModelView(entry, [], [])));
        bool HasIt(CatalogueEntry entry) => entry.FindCommit(commit.Model, commit.Revision)?.Attachment is not null;
        foreach (var entry in models.OrderByDescending(model => (HasIt(model.Entry), model.AddedMs))
            .Select(model => model.Entry).Take(MaxCompared))
        {
            // Donors decline a model by its licence, so all commits of an entry must have the same.
            var fits = GitCommitProofVerifier.GetCommitId(entry.Revision) is { } own
                && (own != id || (commit.IsLocal && entry.Revision != commit.Revision))
                && ModelLicence.AreSame(entry.Licence, commit.Licence);
            var isCandidate = HasIt(entry) || (fits && MayAttachOrPropose(snapshot, entry, commit.Model));
            if (!isCandidate || (await contents.GetAsync(entry, cancellation)).Content is not { } content) continue;
            if (AttachmentRule.Allows(commit.Files, commit.Revision == id, content.Manifest.Files)
                && (HasIt(entry) || CountAddedBytes(entry) < CommitAttachment.MaxTotalBytes))
                return content;
        }
        return null;
    }

    /// <summary>
    /// Returns the stored size of an entry's attachments without its history, which must not take a publication's room.
    /// </summary>
    internal long CountAddedBytes(CatalogueEntry entry) =>
        store.Attachments.CountBytes(entry with { Attachments = entry.Attachments.RemoveAll(one => one.IsHistory) });

    /// <summary>
    /// Returns a commit's aliases, without main if the commit only removes weights from the one that main leads to, and
    /// then also a note for the user. Duplicate formats do not count. The files must be those of the whole commit.
    /// </summary>
    internal async Task<(ModelAliases Aliases, string Note)> ProtectMainAsync(
        string model, IReadOnlyList<CommitFile> files, ModelAliases seen, CancellationToken cancellation)
    {
        if (seen.IsOffMain && seen.FindRef(GitRef.Main) is null) return (seen, "");
        var commits = (await swarm.ListEntriesAsync(cancellation)).ListCommitsOf(model);
        foreach (var main in MainHistory.FindMain(commits).Take(MaxCompared))
            if ((await contents.GetAsync(main, cancellation)).Content is { } content
                && AttachmentRule.LosesWeights(files, content.CommitManifest.Files))
                return (seen.WithoutMain(),
                    $"this commit only removes weights, so the name still leads to {main.ShortName}");
        return (seen, "");
    }

    /// <summary>
    /// Stores a commit's manifest, and describes the commit. Its attached files must be in the store. Returns null if
    /// their hashes or contents show that it needs an entry of its own.
    /// </summary>
    internal CommitAttachment? Describe(ModelContent torrent, NewCommit commit, Manifest manifest, Hash256? proof)
    {
        var isWhole = ModelName.IsCommit(commit.Revision);
        if (!AttachmentRule.Allows(CommitFile.From(manifest.Files), isWhole, torrent.Manifest.Files)) return null;
        var hazards = CommitAttachment.ListFiles(manifest, torrent.Manifest).SelectMany(
            file => ModelInspector.InspectRemote(file.Path, file.Bytes, Read(file)).Hazards, (_, one) => one.Label);
        var hash = store.PutAttached(manifest.ToBytes().Span);
        return new(commit.Model, commit.Revision, hash, manifest.Bytes, manifest.Files.Length, clock.Now.UnixMs)
        {
            ProofHash = proof,
            WasPublic = commit.WasPublic,
            LicenceTag = commit.LicenceTag == torrent.Entry.LicenceTag ? null : commit.LicenceTag,
            Aliases = commit.Aliases,
            IsHistory = commit.IsHistory,
            Hazards = [.. hazards],
            Related = dependencies.Read(torrent, commit.Model, manifest),
        };

        byte[] Read(ManifestFile file) => store.Read(file.Sha256).Bytes
            ?? throw new IOException($"'{file.Path}' could not be read back from {store.Folder}; add the model again");
    }

    /// <summary>Signs or proposes an attachment, unless the catalogue has it. Returns the commit.</summary>
    /// <exception cref="CommandException">The model or commit was withdrawn, or the budget is used up.</exception>
    internal async Task<ModelCommit> PublishAsync(
        CatalogueEntry entry, CommitAttachment attachment, AddTrigger trigger, CancellationToken cancellation)
    {
        var commit = await SignOrProposeAsync(entry, attachment, trigger, cancellation);
        // A report covers the whole catalogue, so history is left to the periodic one.
        if (!attachment.IsHistory) await reporter.ReportAsync(cancellation);
        return commit;
    }

    private async Task<ModelCommit> SignOrProposeAsync(
        CatalogueEntry entry, CommitAttachment attachment, AddTrigger trigger, CancellationToken cancellation)
    {
        if (trigger != AddTrigger.Command) await turns.WaitAsync(entry.Model, cancellation);
        using var membership = await network.LockAsync(cancellation);
        if (trigger != AddTrigger.Command) await catalogue.CheckUnattendedAsync(entry, cancellation);
        var catalogued = (await swarm.GetViewAsync(cancellation))?.Find(entry.ModelId)?.Entry;
        if (catalogued is null && offers.ListPending().Any(offered => offered.ModelId == entry.ModelId))
            return await offers.ProposeCommitAsync(entry, attachment, cancellation);
        entry = catalogued ?? entry;
        if (entry.FindCommit(attachment.Model, attachment.Revision) is { } known
            && !(Amends(attachment, known) && await catalogue.IsAuthorAsync(entry.FirstCommit, cancellation)))
            return known;

        var maySign = curator.CanAttach(entry, attachment.Model);
        if (entry.Commits.Find(attachment) is { } earlier)
        {
            if (earlier.IsWithdrawn && (trigger != AddTrigger.Command || !maySign))
                throw CommitCurator.CreateWithdrawnCommitError(new ModelCommit(entry, earlier));
            attachment = earlier.IsWithdrawn ? attachment.Replace(earlier) : attachment with { Round = earlier.Round };
        }
        return maySign || catalogued is null
            ? await curator.AttachAsync(entry, attachment, cancellation)
            : await offers.ProposeCommitAsync(entry, attachment, cancellation);
    }

    private static bool Amends(CommitAttachment attachment, ModelCommit known) =>
        (known.ProofHash is null && attachment.ProofHash is not null) || (known.IsHistory && !attachment.IsHistory);

    private bool MayAttachOrPropose(SwarmSnapshot snapshot, CatalogueEntry entry, string model)
    {
        if (curator.CanAttach(entry, model)) return true;
        // A curator of only the new name can catalogue the commit as a model, without waiting for anyone.
        return snapshot.Charter is { FounderNode: not null } charter
            && !charter.IsCurator(snapshot.Self, model, clock.Now.UnixMs);
    }

    /// <summary>Tells the user what attaching a commit means.</summary>
    internal static string FormatNote(CatalogueEntry entry) =>
        $"this commit has the weights of {entry.ShortName}, so only its changed small files are stored";

    // A sleeping holder is no reason to download the weights again, but a folder's may then be the last ones.
    internal static bool HasWeights(SwarmSnapshot snapshot, ModelView model, bool isLocal)
    {
        if (snapshot.Held.GetValueOrDefault(model.Entry.ModelId)?.Count == model.Entry.Slices) return true;
        if (isLocal) return ModelSourceFinder.GetSlicesWithoutSource(snapshot, model.Entry.ModelId).IsEmpty;
        return ModelHealthReport.FromView(snapshot.View! with { Models = [model] }, snapshot.Now).Models
            .All(health => health.WeightsRisk != ModelLossRisk.Lost);
    }

    private static bool IsSameRepository(CatalogueEntry entry, NewCommit commit) =>
        entry.RepositoryId.Length > 0 && commit.RepositoryId.Length > 0 ? entry.RepositoryId == commit.RepositoryId
            : entry.Model == commit.Model || entry.Attachments.Any(one => one.Model == commit.Model);
}
