using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Import.Adopt;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Export.Restore;

/// <summary>Restores a few files for <c>adopt</c>, without waiting for sources that are known to be absent.</summary>
internal sealed class SmallFileFetcher(
    RestorePieceFetcher pieces, SwarmHandle swarm, OriginRegistry origins,
    IVolumeInspector volumes, Clock clock) : ISmallFileFetcher
{
    private static readonly TimeSpan _originPollInterval = TimeSpan.FromMilliseconds(200);

    public async Task<string> FetchAsync(
        ModelContent content, ImmutableArray<ManifestFile> files, string folder, bool mayUseOrigin,
        CancellationToken cancellation)
    {
        var entry = content.Entry;
        var offline = content.SelectFilesIn(await GetOfflineSlicesAsync(entry.ModelId, cancellation), files);

        // A restore writes all of its files or none, so those that may be gone get their own.
        var problem = await TryRestoreAsync(content, files.RemoveRange(offline), folder, mayUseOrigin, cancellation);
        if (offline.IsEmpty) return problem;
        if (!mayUseOrigin || !origins.IsUsable(entry)) return "no node that stores them is online";
        return await TryRestoreFromOriginAsync(content, offline, folder, cancellation)
            ? problem : "no node that stores them is online, and the origin does not send them";
    }

    private async Task<SliceSet> GetOfflineSlicesAsync(Hash256 id, CancellationToken cancellation)
    {
        // The planner of a node without peers takes nobody for offline, but reports do.
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        if (snapshot?.GetReachability(clock.Now)?.View is not { } view) return SliceSet.Empty;
        if (view.Find(id) is not { } model) return SliceSet.Empty;
        return view.GetSlicesWithFewerHolders(model, 1, ReplicaAvailability.Fetchable)
            .Except(ModelSourceFinder.GetOwnReadableSlices(snapshot, id));
    }

    private async Task<bool> TryRestoreFromOriginAsync(
        ModelContent content, ImmutableArray<ManifestFile> files, string folder, CancellationToken cancellation)
    {
        using var attempt = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var restore = TryRestoreAsync(content, files, folder, mayUseOrigin: true, attempt.Token);
        while (!restore.IsCompleted && !attempt.IsCancellationRequested)
        {
            await Task.WhenAny(restore, Task.Delay(_originPollInterval, clock.Time, attempt.Token));
            if (!origins.IsUsable(content.Entry)) await attempt.CancelAsync();
        }
        try
        {
            return (await restore).Length == 0;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>Returns why the files could not be restored; empty if they were.</summary>
    /// <exception cref="CommandException">The folder's disk is nearly full, or another command is using it.</exception>
    private async Task<string> TryRestoreAsync(
        ModelContent content, ImmutableArray<ManifestFile> files, string folder, bool mayUseOrigin,
        CancellationToken cancellation)
    {
        if (files.IsEmpty) return "";
        ContentAddressedStore.RequireSpace(folder, files.Sum(file => file.Bytes), "the small files that a cache lacks");
        // The commit proof is enforced whenever a file is handed out, and a copy counts without it.
        var source = new ModelRestoreSource(
            RestoreFileSelection.Create(content, []).Narrow(files),
            (missing, staging) => FetchPiecesAsync(missing, staging, mayUseOrigin, cancellation),
            _ => Task.FromResult<byte[]?>(null), new CommitProofPolicy(),
            (_, _) => Task.FromResult<CommitProofResult?>(null));
        var pipeline = new RestorePipeline(source, folder, volumes, _ => { }, cancellation) { Repairs = true };
        try
        {
            await pipeline.RunAsync(onlyVerifies: false);
            return "";
        }
        catch (CommandException e) when (e.Code is ErrorCode.Incomplete or ErrorCode.VerificationFailed)
        {
            return "no node is sending them";
        }
        catch (Exception e) when (e is TorrentEngineException || Disk.IsError(e))
        {
            throw new CommandException(
                ErrorCode.Disk, $"the small files of {content.Entry.Model} cannot be saved in {folder}: {e.Message}");
        }
    }

    private async Task<long> FetchPiecesAsync(
        RestoreFileSelection files, RestoreStagingFolder staging, bool mayUseOrigin, CancellationToken cancellation)
    {
        try
        {
            return await pieces.FetchAsync(files, swarmOnly: !mayUseOrigin, staging, _ => { }, cancellation);
        }
        catch
        {
            // So little is not worth resuming, and nothing else would remove it from the state folder.
            if (Directory.Exists(staging.Files)) staging.Delete();
            throw;
        }
    }
}
