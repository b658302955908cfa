using WeightSwarm.Core.Content.Models;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads.Hub;
using WeightSwarm.Import.Sites;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Follow;

/// <summary>Copies the commits that are attached to a followed site's models.</summary>
public sealed partial class MirroredCommits(
    CommitAttacher attacher, ModelContentProvider contents, ContentAddressedStore store, CommitCurator curator,
    DeclinedHashMatcher declined, StoredCommitReader stored, HistoryRequests history, AttachedFileGate gate,
    Clock clock, ILogger<MirroredCommits> log)
{
    /// <summary>Attaches to a mirrored entry the commits that the site has gained since.</summary>
    /// <exception cref="CommandException">The site is unreachable, or the state folder is full.</exception>
    internal async Task UpdateAsync(
        SiteReader site, CatalogueEntry listed, CatalogueEntry mirrored, IReadOnlyCollection<CatalogueEntry> own,
        CancellationToken cancellation)
    {
        if (listed.ListUncatalogued(mirrored).IsEmpty
            || (await contents.GetAsync(mirrored, cancellation)).Content is not { } content) return;
        foreach (var commit in await ReadNewAsync(site, listed, content, own, cancellation))
        {
            try
            {
                await attacher.PublishAsync(mirrored, commit, AddTrigger.Backfill, cancellation);
            }
            catch (CommandException e) when (e.ExitCode == ExitCode.Refused)
            {
                LogSkipped(commit.Model, commit.Revision, e.Message);
            }
        }
    }

    /// <summary>
    /// Stores, checks and describes the site's commits that <paramref name="torrent"/> lacks. <paramref name="own"/>
    /// are the entries from other sources, whose names the site must not change.
    /// </summary>
    /// <exception cref="CommandException">The site is unreachable, or the state folder is full.</exception>
    internal async Task<List<CommitAttachment>> ReadNewAsync(
        SiteReader site, CatalogueEntry listed, ModelContent torrent, IReadOnlyCollection<CatalogueEntry> own,
        CancellationToken cancellation)
    {
        List<CommitAttachment> accepted = [];
        // Other stored content is fetched again, or a site could have this node publish a file whose hash it knows.
        var known = store.Attachments.ListStored(torrent.Entry).ToHashSet();
        // History comes last, so that it cannot use up the room of a publication.
        foreach (var commit in listed.ListUncatalogued(torrent.Entry).OrderBy(one => (one.IsHistory, one.AddedMs)))
        {
            if (commit.IsHistory && !history.IsEnabled) continue;
            if (!curator.CanAttach(torrent.Entry, commit.Model)) continue;
            try
            {
                var seen = MirroredNames.RestrictAliases(new ModelCommit(listed, commit), own)
                    .WithTimes(one => Math.Min(one.SeenMs, clock.Now.UnixMs));
                var manifest = await ReadAsync(site, listed, commit, torrent, known, cancellation);
                var named = new NewCommit(commit.Model, commit.Revision, listed.Licence, [])
                {
                    Aliases = seen,
                    IsHistory = commit.IsHistory,
                    WasPublic = commit.WasPublic,
                };
                accepted.Add(
                    attacher.Describe(torrent, named, manifest, commit.ProofHash) ?? throw Reject("it has weights"));
            }
            catch (CommandException e) when (e.Code is ErrorCode.Rejected or ErrorCode.SiteInvalid)
            {
                LogSkipped(commit.Model, commit.Revision, e.Message);
            }
        }
        return accepted;
    }

    private async Task<Manifest> ReadAsync(
        SiteReader site, CatalogueEntry listed, CommitAttachment commit, ModelContent torrent, HashSet<Hash256> known,
        CancellationToken cancellation)
    {
        store.PutAttached(torrent.Manifest.ToBytes().Span);
        var attachedBytes = commit.IsHistory ? store.Attachments.CountBytes(listed) : attacher.CountAddedBytes(listed);
        if (attachedBytes >= CommitAttachment.MaxTotalBytes
            && !store.Attachments.IsComplete(listed, commit)) throw Reject("the model has too many attached files");
        await FetchAsync(new(commit.ManifestHash, Manifest.MaxBytes));
        var manifest = store.Attachments.ReadManifest(listed, commit) ?? throw Reject("its manifest is invalid");
        // Which code is named shows only once the configurations have arrived.
        if (commit.IsHistory) CheckHistory(manifest.Files.Select(file => file.Path).Where(LoaderFiles.IsPython));
        foreach (var content in store.Attachments.List(listed, commit)) await FetchAsync(content);
        if (commit.IsHistory) CheckHistory(stored.ListNamedCode(listed, torrent.Manifest, manifest));
        if (commit.ProofHash is not { } hash) return manifest;
        var (proof, problem) = CommitProofProvider.Check(store.Read(hash).Bytes ?? [], commit.Revision, manifest);
        if (proof is not null)
            problem = GitCommitFileVerifier.Run(proof.Chain, store.Attachments.FindPath, false, cancellation).Fault;
        return problem.Length == 0 ? manifest : throw Reject(problem);

        async Task FetchAsync(AttachedContent content)
        {
            if (declined.Match(listed with { Attachments = [commit] }).Any()) throw Reject("this node declines it");
            if (known.Contains(content.Hash)) return;
            gate.CheckDownloads();
            var bytes = await site.Limit(gate.OnReceivedAsync)
                .ReadAttachedAsync(listed.FirstCommit, content, cancellation);
            store.PutAttached(bytes ?? throw Reject("the site lacks a file"));
            known.Add(content.Hash);
        }

        // Nobody has previewed a site's history, and version 0.6 published it without this rule.
        void CheckHistory(IEnumerable<string> namedCode)
        {
            var rule = new HistoryFileRule(stored.ListAddedFiles(listed, torrent.Manifest), namedCode);
            if (rule.FindForbidden(CommitFile.From(manifest.Files)) is { } path)
                throw Reject(HistoryFileRule.Explain(path));
        }
    }

    private static CommandException Reject(string reason) => new(ErrorCode.Rejected, reason);

    [LoggerMessage(2329, LogLevel.Warning, "Not mirroring {Model}@{Revision}: {Reason}")]
    private partial void LogSkipped(string model, string revision, string reason);
}
