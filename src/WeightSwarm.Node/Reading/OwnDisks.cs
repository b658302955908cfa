using System.Collections.Concurrent;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Reading;

/// <summary>
/// Reads models from this node's donated folders and its owner's files, and has a slice repaired when one of its pieces
/// turns out to be damaged. Thread-safe.
/// </summary>
public sealed class OwnDisks(
    NodeStore store, DonationLedger ledger, IReadOnlyReplicaTable table, PieceDamageReporter damage)
{
    private readonly ConcurrentDictionary<(Hash256 Model, int Slice), bool> _reporting = [];

    /// <summary>Opens a model for one read. Accesses no disk yet.</summary>
    public ModelDisks Open(ModelContent content) => new Replica(this, content);

    private IReadOnlyReplica? FindReplica(ModelContent content) => table.FindShared(content.Entry);

    /// <summary>Lists the folders that may contain pieces of a model, skipping unavailable disks. Blocks.</summary>
    private List<LocalPieceSource> FindFolders(ModelContent content)
    {
        List<LocalPieceSource> found = [];
        foreach (var local in store.Models.ListFolders(content.Entry.ModelId).Where(local => local.InPlace))
            found.Add(new LocalPieceSource(local.Key.Folder, ModelDiskLayout.CreateWhole(content.Metainfo))
            {
                Disk = InPlaceModelFiles.GetDisk(local.Key.Folder, local.Files),
            });
        foreach (var donation in ledger.GetStatus().Where(d => d.State != DonationState.Away).Select(d => d.Donation))
        {
            var folder = DonationStructure.GetModelFolder(donation.Path, content.Entry.ModelId);
            try
            {
                var isCut = ledger.UsesSliceFiles(donation.Id);
                if (donation.Disk.Run(() =>
                        Directory.Exists(folder) ? ModelDiskLayout.Open(content, isCut, folder) : null) is { } layout)
                    found.Add(new(Path.Combine(folder, content.Metainfo.Name), layout) { Disk = donation.Disk });
            }
            catch (Exception e) when (Disk.IsError(e))
            {
                // Other folders or peers may have the pieces of an unreadable folder.
            }
        }
        return found;
    }

    // A report verifies the whole slice, so one at a time is enough.
    private async Task ReportAsync(IReadOnlyReplica replica, int piece)
    {
        var slice = (replica.Entry.ModelId, replica.Entry.GetSliceIndex(piece));
        if (!_reporting.TryAdd(slice, true)) return;
        try
        {
            await damage.ReportAsync(replica, piece, CancellationToken.None);
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            // A disk that is missing or hangs is reported by its own checks.
        }
        finally
        {
            _reporting.TryRemove(slice, out _);
        }
    }

    private sealed class Replica(OwnDisks disks, ModelContent content) : ModelDisks(content.Metainfo, [])
    {
        private readonly Lazy<Task<List<LocalPieceSource>>> _folders =
            new(() => Task.Run(() => disks.FindFolders(content)));

        internal override bool IsStored(int piece) => disks.FindReplica(content) is { } replica
            && (replica[GetSlice(piece)] == SliceState.Held || replica.HasPiece(piece));

        private protected override async IAsyncEnumerable<LocalPieceSource> ListFoldersAsync(int piece)
        {
            // The records of a shared model say where each piece is. Otherwise, even unrecorded data is worth reading.
            LocalPieceSource? recorded = null;
            if (disks.FindReplica(content) is { } replica)
            {
                var isAbsent = replica[GetSlice(piece)] is SliceState.Missing or SliceState.Fetching;
                if (isAbsent && !replica.InPlace && !replica.HasPiece(piece)) yield break;
                yield return recorded = replica.GetSource(GetSlice(piece));
            }
            foreach (var folder in await _folders.Value)
                if (folder.Root != recorded?.Root) yield return folder;
        }

        private protected override void OnMissing(int piece)
        {
            if (disks.FindReplica(content) is not { } replica || replica[GetSlice(piece)] != SliceState.Held) return;
            FoundDamage = true;
            _ = disks.ReportAsync(replica, piece);
        }

        private int GetSlice(int piece) => content.Entry.GetSliceIndex(piece);
    }
}
