using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads.Hub;

/// <summary>
/// Compares the catalogue entries for a Git commit with the commit's file list on Hugging Face. An entry can name the
/// commit as its revision and still have only some of its files.
/// </summary>
public sealed class GitCommitCatalogueMatcher(
    SwarmHandle swarm, ModelContentProvider contents, ModelAliasRecorder aliases, CatalogueService catalogue,
    CommitAttacher attacher, Clock clock)
{
    /// <summary>Refuses a repository other than the one that is catalogued under its name, unless accepted.</summary>
    /// <exception cref="CommandException">The name has a new owner, or this node has no network.</exception>
    internal async Task CheckOwnerAsync(
        HubAddRequest request, HubAddPlan plan, CancellationToken cancellation)
    {
        var (models, model) = ((await swarm.RequireSnapshotAsync(cancellation)).View?.Models ?? [], plan.Model);
        bool IsOther(string repository) => RepositoryIdentity.IsOther(
            models, DatasetName.ToCatalogueName(repository), model, swarm.Timings.ClockSkewMs);

        var hub = HubServerUrl.FormatOption($"{plan.Choice.Hub}");
        if (!plan.Choice.Model.Equals(model.Name, StringComparison.OrdinalIgnoreCase) && IsOther(plan.Choice.Model))
            throw new CommandException(
                ErrorCode.NameTaken,
                $"the catalogued {plan.Choice.Model} has vanished, and the hub redirects to another repository; to " +
                $"add that under its own name, run `weightswarm add {ShellQuoting.Quote(model.Name)}{hub}`");
        if (IsOther(model.Name) && !request.Options.Force && !request.ReportedOwners.Contains(model.Id ?? model.Name))
            throw new CommandException(
                ErrorCode.NameTaken,
                $"{model.Name} is not the repository that was catalogued under this name, and may have a new owner; " +
                $"only if you trust it, run `weightswarm add {ShellQuoting.Quote(request.Model)} --force{hub}`");
    }

    /// <summary>Lists the paths that an entry of the plan's revision lacks, if they are all small files.</summary>
    internal async Task<HashSet<string>> ListOmittedAsync(HubAddPlan plan, CancellationToken cancellation)
    {
        HashSet<string> omitted = [];
        foreach (var entry in await swarm.ListEntriesAsync(cancellation))
        {
            if (entry.Model != $"{plan.Name}" || entry.Revision != plan.Revision
                || (await contents.GetAsync(entry, cancellation)).Content is not { } content) continue;
            var lacking = AttachmentRule.ListChanged(plan.Commit.Files, content.Manifest.Files);
            if (lacking.TrueForAll(file => file.Bytes <= SecretScanner.MaxSearchedBytes && !file.IsWeights))
                omitted.UnionWith(lacking.Select(file => file.Path));
        }
        return omitted;
    }

    /// <summary>
    /// Adds to a download plan the catalogue entries that already have all or some of its files.
    /// <paramref name="allFiles"/> are those of the commit, whichever the plan selects.
    /// </summary>
    /// <exception cref="CommandException">This node has no network, or the name is taken.</exception>
    internal async Task<HubAddPlan> CompareAsync(
        HubAddPlan plan, ImmutableArray<HubFile> allFiles, CancellationToken cancellation)
    {
        var snapshot = await swarm.RequireSnapshotAsync(cancellation);
        CheckNameIsFree(snapshot, plan);
        var seenMs = GetSeenMs(snapshot, plan);
        var (seen, note) = await attacher.ProtectMainAsync(
            $"{plan.Name}", CommitFile.From(allFiles), plan.Commit.Aliases.WithTimes(_ => seenMs), cancellation);
        plan = plan with { Model = plan.Model with { Aliases = seen } };
        if (note.Length > 0) plan = plan with { Notes = plan.Notes.Add(note) };
        var entries = (snapshot.View?.Models ?? []).Select(model => model.Entry)
            .Where(entry => entry.Active && entry.Model == plan.Name.ToString()
                && GitCommitProofVerifier.GetCommitId(entry.Revision) == plan.Model.Commit
                && (entry.Revision == plan.Revision || HasSameSize(entry, plan.Model)));
        bool IsAvailable(CatalogueEntry entry) =>
            ModelSourceFinder.GetSlicesWithoutSource(snapshot, entry.ModelId).IsEmpty;
        foreach (var entry in entries.OrderByDescending(IsAvailable))
        {
            var (content, _) = await contents.GetAsync(entry, cancellation);
            var isSame = content is null
                ? HasSameSize(entry, plan.Model) : HasAll(content.Manifest, plan.Model.Files);
            // The nodes fetch the rest of an arriving model by themselves.
            var isArriving = ModelArrival.IsArriving(snapshot.View!.Find(entry.ModelId)!);
            var isStored = IsAvailable(entry) && content is not null;
            if (isSame && !plan.IsPreserved)
                plan = plan with { Known = entry.FirstCommit, IsPreserved = isStored || isArriving };
            else if (!isSame && content is not null && entry.Revision == plan.Model.Commit && plan.IsCompleteCommit)
                plan = plan with { Partial = plan.Partial.Add(entry) };
        }
        if (plan.Known is null && await attacher.FindEntryAsync(plan.Commit, cancellation) is { } shared)
            return plan with { SharedWeights = shared, Known = shared.Entry.FindCommit($"{plan.Name}", plan.Revision) };
        return plan.Known is not null || plan.Partial.IsEmpty ? plan : plan with
        {
            Notes = plan.Notes.Add(
                $"the catalogue has only {plan.Partial.Max(entry => entry.Files)} of this commit's " +
                $"{plan.Model.Files.Length} files; the complete commit is added as a separate entry"),
        };
    }

    /// <summary>
    /// Updates this node's own catalogue entries for a Git commit to say whether they have all of its files or only
    /// some. Also records the model's branches, tags and former names. Returns the plan with the updated entry.
    /// </summary>
    internal async Task<HubAddPlan> RecordAsync(HubAddPlan plan, CancellationToken cancellation)
    {
        foreach (var entry in plan.Partial) await RecordAsync(entry, ModelFileSetCompleteness.Selection, cancellation);
        if (plan is { IsPreserved: true, Known: { IsAttached: false, Entry: var known } }
            && (known.Completeness is ModelFileSetCompleteness.Unknown or ModelFileSetCompleteness.Unconfirmed
                || plan.IsCompleteCommit))
        {
            var extent = plan.IsCompleteCommit ? ModelFileSetCompleteness.Commit : ModelFileSetCompleteness.Selection;
            plan = plan with { Known = (await RecordAsync(known, extent, cancellation)).FirstCommit };
        }

        await RecordMainAsync(plan, cancellation);
        if (plan is not { Known: { } existing, Model.Aliases: { } seen }) return plan;
        await RecordIdAsync(existing.Entry, plan.Model, cancellation);
        var (updated, note) = await aliases.RecordAsync(existing, seen, isRequested: true, cancellation);
        return plan with { Known = updated, Notes = note.Length > 0 ? plan.Notes.Add(note) : plan.Notes };
    }

    /// <summary>Records a downloaded model's branches, tags and former names in its catalogue entry.</summary>
    internal async Task RecordAliasesAsync(HubAddPlan plan, ModelCommit added, CancellationToken cancellation)
    {
        await RecordIdAsync(added.Entry, plan.Model, cancellation);
        if (plan.Model.Aliases is { } seen && added.Repository == plan.Model.Name)
            await aliases.RecordSameFilesAsync(added, plan.Model.Commit, seen, cancellation);
    }

    /// <summary>Records that the hub's main is a catalogued commit, unless that only removes weights.</summary>
    internal async Task RecordHeadAsync(ModelCommit head, ModelAliases seen, CancellationToken cancellation)
    {
        if ((await contents.GetAsync(head, cancellation)).Content is { } content)
            (seen, _) = await attacher.ProtectMainAsync(
                head.Model, CommitFile.From(content.CommitManifest.Files), seen, cancellation);
        await aliases.RecordAsync(head, seen, isRequested: false, cancellation);
    }

    // The entry is from a folder or an older version, or the curator has just accepted a new owner.
    private async Task RecordIdAsync(CatalogueEntry entry, HubModel model, CancellationToken cancellation)
    {
        if (model.Id is { } id && entry.RepositoryId != id && entry.Repository == model.Name)
            await catalogue.TryAmendAsync(entry, current => current with { RepositoryId = id }, cancellation);
    }

    // A dataset NAME and a model NAME.dataset would be taken for revisions of each other.
    private static void CheckNameIsFree(SwarmSnapshot snapshot, HubAddPlan plan)
    {
        var name = plan.Name.ToString();
        if (snapshot.View?.Models.FirstOrDefault(model => model.Entry.IsDataset != plan.Choice.IsDataset
            && model.Entry.Model.Equals(name, StringComparison.OrdinalIgnoreCase)) is { Entry: var other })
            throw new CommandException(
                ErrorCode.NameTaken,
                $"the catalogue uses the name {name} for the {(other.IsDataset ? "dataset" : "model")} " +
                $"{other.Repository}; download the {plan.Choice.Kind}, and add its folder with another --name");
    }

    // An entry from an older version has no recorded branch, and would lose `main` to the commit being added.
    private async Task RecordMainAsync(HubAddPlan plan, CancellationToken cancellation)
    {
        if (plan.Model.MainCommit is not { } commit || commit == plan.Model.Commit || !ModelName.IsCommit(commit))
            return;
        var snapshot = await swarm.RequireSnapshotAsync(cancellation);
        if (ListCommits(snapshot, plan).FirstOrDefault(one => one.Revision.StartsWith(commit, StringComparison.Ordinal))
            is not { } entry) return;
        var seenMs = GetSeenMs(snapshot, plan);
        await RecordHeadAsync(entry, ModelAliases.Create([new GitRef(GitRef.Main, false, seenMs)], []), cancellation);
    }

    // The snapshot's time stands still while the core is idle, and would lose to an earlier add in another network.
    private long GetSeenMs(SwarmSnapshot snapshot, HubAddPlan plan) =>
        MainHistory.GetNextSeenMs(ListCommits(snapshot, plan), clock.Now.UnixMs);

    private static IEnumerable<ModelCommit> ListCommits(SwarmSnapshot snapshot, HubAddPlan plan) =>
        (snapshot.View?.Models ?? []).Select(model => model.Entry).ListCommitsOf($"{plan.Name}")
            .Where(commit => commit.Repository == plan.Model.Name);

    private async Task<CatalogueEntry> RecordAsync(
        CatalogueEntry entry, ModelFileSetCompleteness extent, CancellationToken cancellation)
    {
        CatalogueEntry Change(CatalogueEntry current) => current with
        {
            Completeness = extent,
            KeepsHiddenFiles = current.KeepsHiddenFiles || extent == ModelFileSetCompleteness.Commit,
        };

        var updated = Change(entry);
        return updated != entry && await catalogue.TryAmendAsync(entry, Change, cancellation) ? updated : entry;
    }

    private static bool HasSameSize(CatalogueEntry entry, HubModel model) =>
        entry.Files == model.Files.Length && entry.Bytes == model.Bytes;

    private static bool HasAll(Manifest manifest, ImmutableArray<HubFile> wanted)
    {
        var listed = manifest.Files.ToDictionary(file => file.Path, StringComparer.Ordinal);
        return wanted.All(file => listed.TryGetValue(file.Path, out var other) && other.Bytes == file.Bytes
            && (file.Sha256.Length == 0 || file.Sha256 == other.Sha256.ToString()));
    }
}
