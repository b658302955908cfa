using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Formats.Files;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads.Torrent;

/// <summary>
/// Adds a download under the id that it already has in this or another network. Unlike <see cref="ModelAdder"/>, it
/// takes the file list and the piece length from the torrent, since any other choice would change the id.
/// </summary>
internal sealed class CataloguedModelAdder(
    NodeStore store, ModelSeeder seeder, CatalogueService catalogue, NetworkMembershipService network,
    SwarmHandle swarm, DeclinedHashMatcher declinedHashes)
{
    /// <summary>Verifies and seeds the files, and catalogues them if necessary.</summary>
    /// <exception cref="CommandException">The files are rejected, or this node may not catalogue them.</exception>
    public async Task<AddModelResult> AddAsync(
        AddModelRequest request, SavedTorrentDownload download, AddModelProgress progress,
        CancellationToken cancellation)
    {
        var (startedIn, policy) = (swarm.Network, swarm.RequireCharter().Policy);
        var (saved, torrent) = (download.Catalogued!, ThirdPartyTorrent.Parse(download.Metainfo, out _)!);
        var claimed = saved.ReadEntry();
        var scan = new FolderScanResult(request.Path, [.. torrent.Files.Select(file => Scan(request.Path, file))], []);
        progress.Start(AddPhase.Hashing);
        var model = await new ModelHasher { UsesDiskTimeouts = true }
            .HashAsync(scan, torrent.Name, progress, claimed.PieceLength, cancellation: cancellation);
        progress.Start(AddPhase.Inspecting);
        await request.ReadAsync(() => Verify(claimed, saved.Proof, model, scan.Root, cancellation), cancellation);
        var plan = new AddModelPlan(request.Options.ParseName(), claimed.Revision, claimed.Licence, scan, [])
        {
            Path = scan.Root,
            Filter = new([], []),
        };
        var add = new PendingModelAdd(request, plan, policy, startedIn);
        var inspection = await request.ReadAsync(() => plan.Inspect(force: true, cancellation), cancellation);
        var entry = await request.ReadAsync(() => CreateEntry(add, claimed, model, inspection), cancellation);

        using var membership = await network.LockAsync(cancellation);
        if (network.Network != startedIn) throw NetworkMembershipService.NetworkChanged(entry.Model);
        if ((await swarm.GetViewAsync(cancellation))?.Find(entry.ModelId)?.Entry is { } known)
        {
            await seeder.SeedCopyAsync(add, known, model, cancellation);
            return new AddModelResult(known.FirstCommit, Existing: true, Notes: [], plan.Paths);
        }
        await CheckDeclinesAsync(entry, model.Manifest, cancellation);
        await catalogue.CheckUnattendedAsync(entry, cancellation);
        await catalogue.CheckBudgetAsync(entry.Model, entry.Bytes, cancellation);
        await seeder.SeedNewAsync(
            add, entry, model, () => catalogue.WriteMirroredAsync(entry, saved.Newer, cancellation), cancellation);
        return new AddModelResult(entry.FirstCommit, Existing: false, Notes: [], plan.Paths);
    }

    /// <exception cref="CommandException">One of the owner's decline rules matches the model.</exception>
    public async Task CheckDeclinesAsync(CatalogueEntry entry, Manifest manifest, CancellationToken cancellation)
    {
        // Rules for file hashes read the manifest from the store.
        if (!declinedHashes.IsEmpty) store.Content.Put(manifest.ToBytes().Span);
        if ((await swarm.RequireSnapshotAsync(cancellation)).Declines.FindMatchingRule(entry) is not null
            || declinedHashes.Match(entry).Any())
            throw Reject("this node declines its files; see `weightswarm declined`");
    }

    /// <summary>Keeps the other network's description, but not its slices, target or safety labels.</summary>
    private static CatalogueEntry CreateEntry(
        PendingModelAdd add, CatalogueEntry claimed, HashedModel model, ModelInspectionResult inspection)
    {
        var own = model.CreateEntry(claimed.Model, claimed.Revision, claimed.Licence, add.Policy);
        var entry = claimed with
        {
            MetainfoHash = own.MetainfoHash,
            MetainfoBytes = own.MetainfoBytes,
            PiecesPerSlice = own.PiecesPerSlice,
            SliceLeaves = own.SliceLeaves,
            WeightMetadata = inspection.WeightMetadata with { Related = add.Plan.ReadRelated() },
            Copies = add.Options.Copies,
            Origin = add.Request.Origin,
            Attachments = [],
        };
        // The labels of the attached files were determined on this node too.
        return entry.Attach(claimed.Attachments);
    }

    private void Verify(
        CatalogueEntry claimed, byte[] proof, HashedModel model, string folder, CancellationToken cancellation)
    {
        if (CatalogueEntryValidator.Validate(claimed, model.Metainfo, model.Manifest) is { } fault)
            throw Reject($"its files do not match its catalogue entry: {fault}");
        if (proof.Length == 0) return;
        var result = CommitProofProvider.CheckFiles(
            proof, claimed.Revision, model.Manifest.Files, folder, cancellation);
        if (result.IsRejected) throw Reject(result.Problem);
        store.Content.Put(proof);
    }

    private static ScannedFile Scan(string folder, ThirdPartyTorrentFile file)
    {
        var path = Path.Combine(folder, file.Path);
        return new(file.Path, path, DiskFiles.ReadStamp(path) ?? throw new IOException($"'{path}' no longer exists"));
    }

    private static CommandException Reject(string reason) => new(ErrorCode.Rejected, reason);
}
