using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Export.Restore;

/// <summary>
/// Copies a model from this node's own folders into a restore's staging folder, if it is uncatalogued or the node is
/// paused or has a monthly cap. Each piece is taken from the first folder in which its hash matches.
/// </summary>
internal sealed class LocalRestoreCopier(NodeStore store, DonationLedger ledger)
{
    private const int MaxListed = 5;

    /// <summary>Whether a failure leaves the staging folder in place, for a download to complete.</summary>
    public bool KeepsStaging { get; init; }

    /// <summary>Copies the selected files into the staging folder.</summary>
    /// <exception cref="ControlException">Some files are incomplete on this node. A staging folder that was empty is
    /// removed.</exception>
    public void Copy(
        RestoreFileSelection selection, RestoreStagingFolder staging, Action<RestoreProgress> report,
        CancellationToken cancellation)
    {
        var metainfo = selection.Content.Metainfo;
        var sources = FindSources(selection.Content).ToList();
        var (buffer, done, total) = (new byte[metainfo.PieceLength], 0L, selection.Bytes);
        // A staging folder from an earlier fetch may have pieces that this node lacks.
        var (root, wasEmpty) = (Path.Combine(staging.Files, metainfo.Name), staging.GetAllocatedBytes() == 0);
        var staged = new PieceSourceFolder(root, ModelDiskLayout.CreateUncut(metainfo));
        var incomplete = selection.Indexes.Select(i => metainfo.Files[i]).Where(file => !TryCopy(file)).ToList();
        if (incomplete.Count == 0) return;
        if (wasEmpty && !KeepsStaging) staging.Delete();
        throw CreateError(selection.Content.Entry, incomplete);

        bool TryCopy(MetainfoFile file)
        {
            var path = Path.Combine(root, file.Path);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            using var target = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
            foreach (var piece in Enumerable.Range(file.FirstPiece, file.Pieces))
            {
                cancellation.ThrowIfCancellationRequested();
                var bytes = buffer.AsMemory(0, (int)metainfo.GetPieceBytes(piece));
                if (wasEmpty || !staged.TryRead(metainfo, piece, bytes.Span))
                {
                    if (!sources.Exists(source => source.TryRead(metainfo, piece, bytes.Span))) return false;
                    RandomAccess.Write(target, bytes.Span, (piece - file.FirstPiece) * metainfo.PieceLength);
                }
                report(new RestoreProgress("fetching", done += bytes.Length, total, 1, 0, file.Path));
            }
            return true;
        }
    }

    private IEnumerable<PieceSourceFolder> FindSources(ValidatedModelMetadata content)
    {
        foreach (var local in store.Models.ListFolders(content.Entry.ModelId).Where(local => local.InPlace))
            yield return new PieceSourceFolder(local.Key.Folder, ModelDiskLayout.CreateUncut(content.Metainfo));
        foreach (var donation in ledger.GetStatus().Where(d => d.State != DonatedFolderState.Away)
            .Select(d => d.Donation))
            if (DonatedFolderStructure.GetModelFolder(donation.Path, content.Entry.ModelId) is var folder
                && Directory.Exists(folder))
                yield return new PieceSourceFolder(
                    Path.Combine(folder, content.Metainfo.Name),
                    ModelDiskLayout.Open(content, ledger.UsesSliceFiles(donation.Id), folder));
    }

    private ControlException CreateError(Entry entry, List<MetainfoFile> files)
    {
        var names = string.Join(", ", files.Take(MaxListed).Select(file => file.Path))
            + (files.Count > MaxListed ? $" and {files.Count - MaxListed} more" : "");
        var away = store.Models.ListFolders(entry.ModelId).Select(m => m.Donation).OfType<Guid>()
            .Select(ledger.GetStatus)
            .FirstOrDefault(status => status?.State == DonatedFolderState.Away);
        return new ControlException(
            ControlExit.Incomplete, "incomplete",
            $"{entry.Model} is not in the catalogue or the node is paused, so only this node's files are used, and " +
            $"these are incomplete, "
            + $"damaged or unreadable: {names}. " + (away is not null
                ? $"The donation {away.Donation.Path} is unavailable: reconnect its disk and try again"
                : "Restore the other files with --files, or combine the disks of several holders with --from"));
    }
}
