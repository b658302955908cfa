using Google.Protobuf;
using WeightSwarm.Control.Models;
using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Import.Sites;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Web.Publishing;

/// <summary>Fetches the metadata of published models, and writes each model's folder of a site.</summary>
internal sealed class SiteModelWriter(
    NodeStore store, ModelContentProvider contents, CommitProofProvider proofs, CommitProofMapper verifier,
    ModelCardStore cards, AttachmentFetcher attachments, WorkPauseGate pause, Clock clock)
{
    private const int ParallelFetches = 8;
    private static readonly TimeSpan _stallTimeout = TimeSpan.FromSeconds(15);

    /// <summary>The names of the files in every model's folder.</summary>
    public static ImmutableArray<string> Files { get; } =
    [
        SiteLayout.Torrent, SiteLayout.HybridTorrent, SiteLayout.Version1Torrent, SiteLayout.Manifest, SiteLayout.Proof,
        SitePages.Index,
    ];

    /// <summary>Fetches the metadata that this node lacks, for as long as any arrives and it is not paused.</summary>
    public async Task FetchMissingAsync(SwarmSnapshot snapshot, CancellationToken cancellation)
    {
        using var stalled = new CancellationTokenSource(_stallTimeout, clock.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stalled.Token, cancellation);
        var options = new ParallelOptions { MaxDegreeOfParallelism = ParallelFetches };
        // In random order, so that models whose holders never answer cannot starve the rest.
        var missing = snapshot.View!.Models.Select(model => model.Entry).Where(e => CountMissing(e) > 0).Shuffle();
        try
        {
            await Parallel.ForEachAsync(missing, options, async (entry, _) =>
            {
                either.Token.ThrowIfCancellationRequested();
                if (pause.IsPaused) return;
                SiteFolder.RequireSpace(store.Content.Folder, entry.MetainfoBytes);
                var holders = ModelSourceFinder.GetHolders(snapshot, entry.ModelId);
                if ((await contents.GetAsync(entry, holders, either.Token)).Content is not { } content) return;
                await proofs.GetAsync(content, holders, either.Token);
                if (snapshot.Declines.FindMatchingRule(entry) is null)
                    foreach (var commit in entry.ListCommits().Skip(1).Reverse())
                        if (await attachments.FetchAsync(commit, dials: true, either.Token))
                            stalled.CancelAfter(_stallTimeout);
                if (CountMissing(entry) == 0) stalled.CancelAfter(_stallTimeout);
            });
        }
        catch (Exception e) when (e is OperationCanceledException or CommandException { ExitCode: ExitCode.NoSpace }
            && !cancellation.IsCancellationRequested)
        {
            // The remaining models are listed without their files until a later update. Withdrawals must not wait.
        }
    }

    /// <summary>Limits a model's attached commits to those whose files this node can publish.</summary>
    public ListedModel SelectCommits(ListedModel model)
    {
        var entry = model.Entry;
        if (entry.Commits.All.IsEmpty) return model;
        var commits = entry.Attachments.Where(commit => store.Content.Attachments.IsComplete(entry, commit))
            .Select(commit => HasProof(commit) ? commit : commit with { ProofHash = null });
        entry = entry with { Attachments = [.. commits] };
        var latest = entry.GetLatestCommit();
        return model with
        {
            Site = model.Site with { Entry = entry },
            Reference = model.Reference == $"{entry.ModelId}" ? latest.ExactName : latest.ShortName,
        };

        bool HasProof(CommitAttachment commit) => commit.ProofHash is { } hash && store.Content.GetSize(hash) != null
            && proofs.FindRejection(new ModelCommit(entry, commit)) is null;
    }

    /// <summary>Lists the names of all files in a model's folder.</summary>
    public IEnumerable<string> ListFiles(CatalogueEntry entry) =>
        Files.Concat(store.Content.Attachments.ListStored(entry).Select(CommitAttachment.GetFileName));

    /// <summary>
    /// Updates a model's files, and returns it with its magnet links. If neither the files nor their inputs have
    /// changed, no metadata is read, and the links are those of <paramref name="published"/>.
    /// </summary>
    public async Task<ListedModel> WriteAsync(
        SiteFolder folder, SitePages pages, ListedModel model, SiteModel? published, CancellationToken cancellation)
    {
        var (entry, site, page) = (model.Entry, model.Site, model.GetPath(SitePages.Index));
        // The record keeps the torrent's name, which the feeds need on every update.
        var torrent = model.GetPath(SiteLayout.Torrent);
        var inputs = string.Join(
            '\n', pages.Version, Hash256.Compute(RecordBodyCodec.MapEntry(entry).ToByteArray()), model.Reference,
            site.AddedMs, site.Health, site.Copies, site.Target, site.OriginState, site.IsVanished, CountMissing(entry),
            proofs.FindRejection(entry.FirstCommit), proofs.FindMismatch(entry.GetLatestCommit()),
            model.IsStoredHere, cards.HasCard(entry), SiteModelList.FormatVersion(model),
            SiteModelPage.RenderRelatives(model), string.Join(' ', model.Gateways), model.Conditions);
        if (published is not null && folder.Record[page] == ComputeStamp(published))
            return WithLinks(published.Magnet, published.Version1Magnet);

        var content = ModelContentProvider.Read(store.Content, entry).Content;
        var origin = site.IsVanished ? null : OriginUrl.Parse(entry.Origin, out _);
        var links = new ModelLinks(entry, content, pages.Sources with { Origin = origin, Gateways = model.Gateways });
        V1.ProofInfo? proof = null;
        if (content is not null)
        {
            Copy(SiteLayout.Torrent, entry.MetainfoHash);
            Copy(SiteLayout.Manifest, entry.ManifestHash);
            folder.Write(model.GetPath(SiteLayout.HybridTorrent), links.BuildTorrent(version1: false));
            folder.Write(model.GetPath(SiteLayout.Version1Torrent), links.BuildTorrent(version1: true));
            if (entry.ProofHash is { } hash && Copy(SiteLayout.Proof, hash))
                proof = await VerifyAsync(content, cancellation);
            foreach (var attached in store.Content.Attachments.ListStored(entry))
                Copy(CommitAttachment.GetFileName(attached), attached);
            folder.Record[torrent] = PlainText.Sanitise(content.Metainfo.Name);
        }

        model = WithLinks(links.BuildMagnet(version1: false), content is null ? "" : links.BuildMagnet(version1: true));
        if (entry.GetLatestCommit() is { Attachment: { } commit } latest
            && content?.ForCommit(latest, store.Content.Read(commit.ManifestHash).Bytes) is { } shown)
            (content, proof) = (shown, await VerifyAsync(shown, cancellation));
        var html = SiteModelPage.Render(pages, model, content, proof, cards.ReadCard(entry));
        folder.Write(page, Encoding.UTF8.GetBytes(html.ToString()));
        folder.Record[page] = ComputeStamp(model.Site);
        return model;

        ListedModel WithLinks(string magnet, string version1)
        {
            // Readers refuse a model whose entry names a proof that the site cannot supply.
            var lacksProof = version1.Length > 0
                && (GetVersion(SiteLayout.Proof).Length == 0 || proofs.FindRejection(entry.FirstCommit) is not null);
            var listed = lacksProof ? entry with { ProofHash = null } : entry;
            return model with
            {
                Site = site with { Entry = listed, Magnet = magnet, Version1Magnet = version1 },
                TorrentName = folder.Record[torrent],
            };
        }

        string ComputeStamp(SiteModel links) => Hash256.Compute(Encoding.UTF8.GetBytes(string.Join(
            '\n', [inputs, links.Magnet, links.Version1Magnet, .. ListFiles(entry).Select(GetVersion)]))).ToString();

        string GetVersion(string name) => folder.GetVersion(model.GetPath(name));

        bool Copy(string name, Hash256 hash)
        {
            if (store.Content.Read(hash).Bytes is not { } bytes) return false;
            folder.Write(model.GetPath(name), bytes);
            return true;
        }
    }

    private async Task<V1.ProofInfo?> VerifyAsync(ModelContent content, CancellationToken cancellation)
    {
        try
        {
            return await verifier.VerifyAsync(content, withObjects: false, cancellation);
        }
        catch (CommandException e)
        {
            if (proofs.FindMismatch(content.Commit) is { } mismatch)
                return new() { Problem = mismatch, WrongFile = true };
            return e.Code == ErrorCode.ProofRefused ? new() { Problem = PlainText.Sanitise(e.Message) } : null;
        }
    }

    private int CountMissing(CatalogueEntry entry) => new[] { entry.ManifestHash, entry.MetainfoHash, entry.ProofHash }
        .Count(hash => hash is not null && store.Content.GetSize(hash.Value) is null)
        + store.Content.Attachments.CountMissing(entry);
}
