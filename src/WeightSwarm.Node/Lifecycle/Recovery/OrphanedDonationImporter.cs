using WeightSwarm.Node.Lifecycle.Backups;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>Takes over a donated folder, with its models, from a node that no longer exists. Deletes nothing.</summary>
public sealed class OrphanedDonationImporter(
    DonationLedger ledger, RecoveryMetadataImporter importer, GossipStreamTable streams, IReadOnlyReplicaTable table,
    ReplicaWorkQueue queue, NodeKey key, Clock clock)
{
    /// <summary>
    /// Takes over a donated folder that belonged to another node. The path is absolute, or empty for the default
    /// folder. If this node already uses the folder, only its quota is set; a quota must be positive. Warns of models
    /// that cannot be loaded now. If cancelled, the folder still belongs to the other node.
    /// </summary>
    /// <exception cref="CommandException">A running daemon uses the folder.</exception>
    public async Task<DonateResult> RunAsync(
        long quotaBytes, string path, ICollection<string> warnings, CancellationToken cancellation)
    {
        if (path.Length > 0 && !Path.IsPathRooted(path)) return ledger.Donate(quotaBytes, path);
        var folder = ExistingDonation.Inspect(path.Length == 0 ? ledger.DefaultPath : path, cancellation);
        if (ledger.CheckTakeOver(quotaBytes, folder) is { } rejection) return rejection;
        if (ledger.Find(folder.Path) is { } known
            && ledger.GetStatus(known.Id) is { State: not DonationState.Away })
            return ledger.Donate(quotaBytes, folder.Path);
        await CheckUnusedAsync(folder, cancellation);
        var unknown = importer.Import(folder.Path, cancellation);
        if (unknown.Count > 0)
            warnings.Add($"models in {folder.Path} without usable recovery metadata: {unknown.Count}. Their files " +
                "are kept, and will be used once they are in the catalogue and another node supplies their .torrent");
        foreach (var (id, _) in DonationStructure.ListModels(folder.Path))
            if (table.Find(id) is { } served && served.InPlace
                && served.Held.Count < served.Entry.Slices)
                warnings.Add(
                    $"this node already serves {served.Entry.Model} from your folder {served.Folders[0].Key.Folder}, " +
                    $"so its parts in {folder.Path} are kept but not served. To use them: `weightswarm restore " +
                    $"{id.ToString()[..16]} DIR --from {ShellQuoting.Quote(folder.Path)}`");
        var result = ledger.TakeOver(quotaBytes, folder);
        // The next command must show the disk's models as being checked.
        await queue.ReconcileAsync();
        return result;
    }

    /// <summary>
    /// Checks a folder that this node does not know, although it has this node's marker. Such a folder needs no
    /// <c>--take-over</c>, but after a restore, the original node may still be using it.
    /// </summary>
    /// <exception cref="CommandException">A running daemon uses the folder.</exception>
    public async Task CheckNotUsedByCloneAsync(string path, CancellationToken cancellation)
    {
        if (!Path.IsPathRooted(path) || path.Contains('\0')) return;
        foreach (var found in SurvivingDonation.FindAt([path, Path.Combine(path, ServiceSandbox.Subfolder)]))
            if (found.Marker.Node == $"{key.Id}" && ledger.GetStatus(found.Marker.Donation) is null
                && await found.IsInUseAsync(clock.Time, cancellation))
                throw new CommandException(
                    ErrorCode.InUse,
                    $"{found.Path} is in use by another daemon with this node's key; stop that daemon, and run this " +
                    "command again");
    }

    private async Task CheckUnusedAsync(ExistingDonation folder, CancellationToken cancellation)
    {
        // No daemon uses a folder without a readable marker.
        if (folder.Marker is not { } marker) return;
        // A busy daemon may miss the probe, so an open connection to the marker's node counts too.
        if (await DonationInUseCheck.IsAnsweredAsync(folder.Path, clock.Time, cancellation)
            || streams.Peers.Any(peer => peer.ToString() == marker.Node))
            throw new CommandException(
                ErrorCode.InUse,
                $"{folder.Path} belongs to the node {marker.Node}, which is still running; stop that daemon, and " +
                "run this command again");
    }
}
