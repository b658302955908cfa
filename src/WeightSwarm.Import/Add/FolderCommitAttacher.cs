using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Add;

/// <summary>Adds a folder that is another commit of catalogued weights, so that it makes no second model.</summary>
public sealed class FolderCommitAttacher(
    CommitAttacher attacher, ContentAddressedStore store, GitCommitProofBuilder proofs, SwarmHandle swarm,
    CatalogueMatcher matcher)
{
    /// <summary>Whether the names and sizes of the files allow <see cref="TryAddAsync"/> to succeed.</summary>
    internal async Task<bool> MayAddAsync(PendingModelAdd add, CancellationToken cancellation) =>
        add.Provenance.MayBeAttached
        && (add.Plan.Source is not null || (await ListSameSizeAsync(add, cancellation)).Any()
            || await FindEntryAsync(
                add, [.. add.Scan.Files.Select(file => new CommitFile(file.Path, file.Bytes, ""))], cancellation)
                is not null);

    /// <summary>Recognises or attaches the commit; null if it needs an entry. The folder is not shared.</summary>
    internal async Task<AddModelResult?> TryAddAsync(
        PendingModelAdd add, HashedModel model, CancellationToken cancellation)
    {
        var known = (await ListSameSizeAsync(add, cancellation))
            .FirstOrDefault(one => one.ManifestHash == model.Manifest.Hash);
        var files = CommitFile.From(model.Manifest.Files);
        if (known is null && add.Plan.Substitute is { } id
            && await matcher.FindSourcesAsync($"{add.Name}", id, files, cancellation) is [var first, ..])
            return new(first, Existing: true, [FormatPinNote(first.Model)], add.Plan.Paths) { IsPreserved = true };
        var content = known is null ? await FindEntryAsync(add, files, cancellation)
            : await attacher.FindEntryAsync(
                new(known.Model, known.Revision, known.Entry.Licence, files) { IsLocal = true }, cancellation);
        if (content is null) return null;

        var paths = model.Files.ToDictionary(file => file.Path, file => file.FullPath);
        foreach (var file in CommitAttachment.ListFiles(model.Manifest, content.Manifest))
        {
            if (DiskFiles.TryRead(paths[file.Path], file.Bytes) is not { } bytes
                || Hash256.Compute(bytes) != file.Sha256)
                throw new CommandException(
                    ErrorCode.Changed, $"'{paths[file.Path]}' changed while it was read; add the folder again");
            store.PutAttached(bytes);
        }
        store.PutAttached(model.Manifest.ToBytes().Span);
        List<string> notes = [CommitAttacher.FormatNote(content.Entry)];
        if (known is not null) return new(known, Existing: true, notes, add.Plan.Paths);

        var (seen, note) = await attacher.ProtectMainAsync($"{add.Name}", files, add.Plan.Aliases, cancellation);
        var proof = await proofs.BuildAsync(
            add.Plan.Revision, model.Manifest, add.ProofSource, file => paths[file.Path], isHashed: true,
            cancellation);
        var repository = DatasetName.ToRepository($"{add.Name}", content.Entry.Source);
        var commit = new NewCommit($"{add.Name}", add.Plan.Revision, add.Plan.Licence, files)
        {
            Aliases = seen,
            WasPublic = add.Provenance.WasPublic
                || PublicOrigin.Parse(add.Request.Origin)?.Matches(repository, add.Plan.Revision) == true,
        };
        if (attacher.Describe(content, commit, model.Manifest, proof.Hash) is not { } attachment) return null;
        notes.AddRange(new[] { note, proof.Note }.Where(text => text.Length > 0));
        var added = await attacher.PublishAsync(content.Entry, attachment, add.Options.Trigger, cancellation);
        return new(added, Existing: false, notes, add.Plan.Paths);
    }

    private static string FormatPinNote(string model) =>
        "this folder does not count as a copy; to keep one on this node, run " +
        $"`weightswarm pin {ShellQuoting.Quote(model)}`";

    // Only the file list of a clone or a download shows that a differing folder is a commit, and not damaged.
    private async Task<ModelContent?> FindEntryAsync(
        PendingModelAdd add, List<CommitFile> files, CancellationToken cancellation)
    {
        var isWhole = add.Completeness == ModelFileSetCompleteness.Commit;
        if (add.Plan is not { Name: { } name } plan || (!isWhole && ModelName.IsCommit(plan.Revision))) return null;
        var content = await attacher.FindEntryAsync(
            new($"{name}", plan.Revision, plan.Licence, files) { IsLocal = true }, cancellation);
        if (content is null || content.Entry.FindCommit($"{name}", plan.Revision) is not null) return null;
        // A cache gains small files over time. A selection that only leaves some out is meant to be without them.
        var hasMore = files.ExceptBy(content.Manifest.Files.Select(file => file.Path), file => file.Path).Any();
        return isWhole || hasMore ? content : null;
    }

    private async Task<IEnumerable<ModelCommit>> ListSameSizeAsync(
        PendingModelAdd add, CancellationToken cancellation) =>
        (await swarm.ListEntriesAsync(cancellation)).ListCommits().Where(commit => commit.IsAttached
            && commit.Files == add.Scan.Files.Length && commit.Bytes == add.Scan.Bytes);
}
