using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Inventory;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Replicas.Erasure;

/// <summary>Establishes the <see cref="ErasureFacts"/> from the disks, the database and the other nodes.</summary>
internal sealed class ErasureEvidence(
    NodeStore store, DonationLedger ledger, SwarmHandle swarm, ListingLookup listings, CopyProofs proofs,
    OwnerDeadlines deadlines, ReplicaWarnings warnings, Func<IScrubReader> readers)
{
    /// <summary>
    /// Returns the facts about slices in one folder; none if its disk is unavailable. Those that take proofs or disk
    /// access are established only if <paramref name="reason"/> needs them. Replica loop only.
    /// </summary>
    /// <exception cref="IOException">The folder cannot be compared with the model's others.</exception>
    public async Task<Dictionary<int, ErasureFacts>> CollectAsync(
        LocalReplica replica, ReplicaFolder folder, SliceSet slices, ErasureReason reason, CancellationToken stopping)
    {
        var view = await swarm.GetViewAsync(stopping);
        var proved = reason == ErasureReason.CopiesElsewhere
            ? await proofs.ProveAsync(replica.Entry, slices, stopping) : SliceSet.Empty;
        var listing = await FindListingAsync(folder.Key.Model, stopping);
        if (GetStatus(folder) is not { } status) return [];
        var trash = store.Trash.List(folder.Key).ToDictionary(item => item.Slice);
        var stored = replica.GetSlicesIn(folder, replica.NotMissing).Union(folder.Partial);
        var otherFolders = replica.Folders.RemoveAll(other => other == folder || GetStatus(other) is null);
        var isSeparate = reason is ErasureReason.LocalDuplicate or ErasureReason.Unverified
            && await IsSeparateAsync(replica, folder);
        bool IsExempt() => listing is not { IsWithdrawn: true } && deadlines.IsOutsidePreview(folder.Key);
        var isCovered = deadlines.Covers(folder.Key, status) && !IsExempt();
        var expiredMs = store.Deadlines.Read() - swarm.Timings.TrashMs;
        return slices.Slices.ToDictionary(slice => slice, slice =>
        {
            var item = trash.GetValueOrDefault(slice);
            return new ErasureFacts
            {
                IsLeftover = isSeparate && item is null && !stored.Contains(slice),
                WasReleasedWithProofs = item is { Unproven: false },
                IsUncatalogued = listing is { State: not ListingState.Catalogued },
                MayBeListedAgain = listing is { IsWithdrawn: true } && item?.TrashedMs > expiredMs,
                IsProvedElsewhere = proved.Contains(slice),
                GuardsCommit = view?.Find(folder.Key.Model) is { } model && view.GuardsCommit(model, slice),
                HasLocalDuplicate = isSeparate
                    && replica.Held.Contains(slice) && otherFolders.Contains(replica.GetFolder(slice)),
                IsOrdered = isCovered && item is { Unproven: true },
            };
        });
    }

    /// <summary>Whether a folder contains nothing but unfinished fetches. Replica loop only.</summary>
    /// <exception cref="IOException">The folder cannot be read.</exception>
    public async Task<bool> HasOnlyLeftoversAsync(LocalReplica replica, ReplicaFolder folder) =>
        replica.GetSlicesIn(folder, replica.NotMissing).IsEmpty && folder.Partial.IsEmpty && replica.Moving.IsEmpty
        && store.Trash.ListSlices(folder.Key).Count == 0 && GetStatus(folder) is not null
        && (await new FolderScan(replica, folder, store).FindUnknownAsync()).IsEmpty
        && !folder.IsAlias && await IsSeparateAsync(replica, folder);

    /// <summary>Whether a folder's files are not those of the model's other folders. Tells the owner if not.</summary>
    /// <exception cref="IOException">A disk failed.</exception>
    private async Task<bool> IsSeparateAsync(LocalReplica replica, ReplicaFolder folder)
    {
        foreach (var other in replica.Folders.Remove(folder))
        {
            if (await Task.Run(() => AreSeparate(ListFiles(replica, folder), replica, other))) continue;
            folder.IsAlias = true;
            warnings.Set(new Diagnostic(
                DiagnosticKinds.FilesRefused, folder.SaveFolder,
                $"{replica.Entry.Model}: {folder.SaveFolder} is not emptied, because it shows the same files as " +
                $"{other.SaveFolder}, through a link, a mount or a disk pool",
                "Remove the link or the mount, or take the disk out of the pool. Do not delete the files"));
            return false;
        }
        return true;
    }

    /// <summary>Whether erasing some files leaves all of a model's stored files untouched. Blocks.</summary>
    public static bool AreSeparate(IReadOnlyList<string> erased, LocalReplica kept) =>
        kept.Folders.All(folder => AreSeparate(erased, kept, folder));

    private static bool AreSeparate(IEnumerable<string> erased, LocalReplica kept, ReplicaFolder folder) =>
        AliasProbe.AreSeparate(erased, ListFiles(kept, folder), mayWriteBesideKept: folder.IsWritable && !kept.InPlace);

    private static IEnumerable<string> ListFiles(LocalReplica replica, ReplicaFolder folder) =>
        folder.Files.All.Select(file => Path.Combine(replica.GetRoot(folder), file.Path));

    /// <summary>Reads slices from disk, and returns whether they are intact. Not for the replica loop.</summary>
    public async Task<bool> IsIntactAsync(LocalReplica replica, SliceSet slices, CancellationToken cancellation)
    {
        using var thread = new DiskReaderThread("import", idle: false);
        var reader = readers();
        try
        {
            foreach (var slice in slices.Slices)
            {
                var model = replica.GetSnapshot(replica.GetFolder(slice));
                var verifier = SliceVerifier.Resume(model, slice, cursor: null, reader, nowMs: 0);
                while (!verifier.IsDone)
                {
                    cancellation.ThrowIfCancellationRequested();
                    if (await thread.RunAsync(model.Disk, verifier.VerifyNextPiece) is { Bad: not null }) return false;
                }
            }
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Whether two files that were found identical are still held, and the kept one is unchanged.</summary>
    public static bool IsUnchanged(DuplicateFilePair pair) =>
        pair.Kept.Replica.IsLoaded && pair.Redundant.IsHeld && pair.Kept.IsHeld
        && pair.Kept.Stat() is { } now
        && (now.Inode, now.ModifiedNs) == (pair.KeptBefore.Inode, pair.KeptBefore.ModifiedNs);

    /// <summary>Whether a download still has every file of a model at its full size. Blocks.</summary>
    public static bool HasAllFiles(string download, Metainfo metainfo) => metainfo.Files.All(file =>
        DiskFiles.ReadStamp(Path.Combine(download, file.Path)) is { Kind: FileKind.File } stamp
        && stamp.Bytes == file.Bytes);

    /// <summary>Returns the status of a folder's donation; null unless it is the disk that was opened.</summary>
    private DonationStatus? GetStatus(ReplicaFolder folder) =>
        folder.Donation is { } id && ledger.GetStatus(id) is { } status && folder.Matches(status) ? status : null;

    /// <summary>Returns a model's listing; null while a node that has been off may not know it yet.</summary>
    private async Task<ModelListing?> FindListingAsync(Hash256 model, CancellationToken stopping)
    {
        if (await swarm.GetSnapshotAsync(stopping) is { } snapshot && !KnowsPeers(snapshot, swarm.Timings)) return null;
        return await listings.FindAsync(model, stopping);
    }

    /// <summary>False in the first minutes after a start or a sleep, when the view may be incomplete.</summary>
    public static bool KnowsPeers(SwarmSnapshot snapshot, TimingProfile timings) =>
        snapshot.GetReachability(snapshot.Now)?.AwakeMs >= 2 * timings.StartupQuietMs;
}
