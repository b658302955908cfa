using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Formats.Files;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Catalogue.Provenance;

namespace WeightSwarm.Import.Add;

/// <summary>
/// Seeds files that match a catalogued model as a replica of it, and records the names under which they were added.
/// </summary>
public sealed class ModelCopyAdder(
    ModelSeeder seeder, ModelAliasRecorder aliases, GitCommitProofBuilder proofs, CatalogueService catalogue)
{
    /// <summary>Adds a folder that has been inspected and hashed.</summary>
    internal async Task<AddModelResult> AddAsync(
        PendingModelAdd add, CatalogueEntry entry, ModelInspectionResult inspection, HashedModel model,
        CancellationToken cancellation)
    {
        var notes = add.ListNotes(RecordedChecksums.Check(inspection, model, force: true), model);
        // Seeding moves a download's files.
        (entry, var proofNote) = await AddProofAsync(add, entry, model, cancellation);
        if (proofNote.Length > 0) notes.Add(proofNote);
        (entry, var note) = await SeedAsync(add, entry, model, cancellation);
        if (note.Length > 0) notes.Add(note);
        notes.AddRange(add.DescribeIgnoredOptions(entry));
        return new AddModelResult(entry.FirstCommit, Existing: true, notes, add.Plan.Paths) { Inspection = inspection };
    }

    /// <summary>Adds a folder that matches only with files that the plan skips, which the scan includes.</summary>
    internal async Task<AddModelResult> AddWithSpareFilesAsync(
        PendingModelAdd add, CatalogueEntry entry, FolderScanResult scan, HashedModel model,
        CancellationToken cancellation) =>
        CreateResult(add, (await SeedAsync(add, entry, model, cancellation)).Entry, scan);

    /// <summary>Adds a folder that this node already serves, which at most records a new name.</summary>
    internal async Task<AddModelResult> AddAgainAsync(
        PendingModelAdd add, CatalogueEntry entry, FolderScanResult scan, CancellationToken cancellation)
    {
        var (commit, _) = await RecordSourceAsync(add, entry.FirstCommit, cancellation);
        return CreateResult(add, commit.Entry, scan) with { AlreadyHeld = true };
    }

    /// <summary>Returns the entry with any new aliases, and a note about those that this node may not record.</summary>
    internal async Task<(CatalogueEntry Entry, string Note)> SeedAsync(
        PendingModelAdd add, CatalogueEntry entry, HashedModel model, CancellationToken cancellation)
    {
        await seeder.SeedCopyAsync(add, entry, model, cancellation);
        var (commit, note) = await RecordSourceAsync(add, entry.FirstCommit, cancellation);
        commit = await RecordRefsAsync(add, commit, cancellation);
        return (commit.Entry, note);
    }

    /// <summary>Gives this node's entry the proof that came with the files. Returns a note if it did.</summary>
    private async Task<(CatalogueEntry Entry, string Note)> AddProofAsync(
        PendingModelAdd add, CatalogueEntry entry, HashedModel model, CancellationToken cancellation)
    {
        var commit = entry.FirstCommit;
        var isSameCommit = entry.Model == $"{add.Name}"
            && GitCommitProofVerifier.GetCommitId(add.Plan.Revision) == commit.Id;
        var isNewlyPublic = add.Provenance.WasPublic && !commit.IsKnownPublic();
        var addsEvidence = commit.ProofHash is null || isNewlyPublic;
        if (!isSameCommit || !addsEvidence || !await catalogue.IsAuthorAsync(commit, cancellation)) return (entry, "");

        var paths = model.Files.ToDictionary(file => file.Path, file => file.FullPath, StringComparer.Ordinal);
        var (hash, note) = await proofs.BuildAsync(
            entry.Revision, model.Manifest, add.ProofSource, file => paths[file.Path], isHashed: true, cancellation);
        if (hash is null) return (entry, "");
        return await catalogue.TryAmendAsync(entry, Amend, cancellation) ? (Amend(entry), note) : (entry, "");

        CatalogueEntry Amend(CatalogueEntry current) => commit.Amend(current, hash, isNewlyPublic);
    }

    private static AddModelResult CreateResult(PendingModelAdd add, CatalogueEntry entry, FolderScanResult scan)
    {
        List<string> notes =
        [
            .. ExcludedFileMessages.Format(scan.SkippedPaths), .. add.Plan.Notes,
            .. ExcludedFileMessages.WarnOfPublishedSecrets(entry, scan), .. add.DescribeIgnoredOptions(entry),
        ];
        return new(entry.FirstCommit, Existing: true, notes, scan.Files.Select(file => file.Path));
    }

    /// <summary>
    /// Makes an existing entry findable by the commit or torrent from which its files were added again. Returns the
    /// entry, and a note if this node may not change it.
    /// </summary>
    private Task<(ModelCommit Commit, string Note)> RecordSourceAsync(
        PendingModelAdd add, ModelCommit known, CancellationToken cancellation)
    {
        var (provenance, plan) = (add.Provenance, add.Plan);
        var commit = new CommitAlias(plan.Name?.ToString() ?? "", plan.Revision.Split('+')[0], plan.Aliases.IsOffMain);
        // Only a hub shows that another repository's name is public.
        var isNamePublic = commit.Model == known.Model || provenance.HubCommit is not null;
        var isAlias = isNamePublic && (commit.Model, commit.Commit) != CommitEntryRanking.GetKey(known);
        var torrents = provenance.Torrents.Contains(known.ModelId.ToString()) ? [] : provenance.Torrents;
        var seen = ModelAliases.Create([], [], commits: isAlias ? [commit] : [], torrents: torrents);
        // The user asked for a download by its name, but a folder's name is only detected.
        return aliases.RecordAsync(known, seen, isRequested: provenance.Donation is not null, cancellation);
    }

    /// <summary>Records the branches, tags and former names that the folder or its hub gives.</summary>
    private async Task<ModelCommit> RecordRefsAsync(
        PendingModelAdd add, ModelCommit commit, CancellationToken cancellation)
    {
        var (name, given) = (add.Name.ToString(), add.Plan.Aliases);
        // The same files may be catalogued in another repository, whose branches differ.
        if (commit.Model != name && !given.HasName(commit.Model)) return commit;
        var names = given.Names.Add(name).Except([commit.Model], StringComparer.OrdinalIgnoreCase);
        var seen = ModelAliases.Create(given.Refs, names, given.IsOffMain);
        if (commit.Revision == add.Plan.Revision)
            return (await aliases.RecordAsync(commit, seen, isRequested: false, cancellation)).Commit;
        if (add.Provenance.HubCommit is { } hubCommit && commit.Model == name)
            return await aliases.RecordSameFilesAsync(commit, hubCommit, seen, cancellation);
        return commit;
    }
}
