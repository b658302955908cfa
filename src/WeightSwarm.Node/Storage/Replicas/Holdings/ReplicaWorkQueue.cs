using System.Threading.Channels;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// The ordered work queue of <see cref="LocalReplicaEventLoop"/>: requests to fetch, serve and delete model slices, and
/// the results of background work. A method that waits for its request is cancelled if the loop stops first.
/// </summary>
internal sealed class ReplicaWorkQueue
{
    private readonly Channel<WorkItem> _work =
        Channel.CreateUnbounded<WorkItem>(new UnboundedChannelOptions { SingleReader = true });

    private readonly Channel<bool> _inPlace = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    private readonly BackgroundTaskGroup _background = new();
    private readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Per model, the sequence number below which requests are stale; the default id means all models. Used only on the
    // loop's thread.
    private readonly Dictionary<Hash256, long> _staleBefore = [];
    private long _sequence;

    internal abstract record WorkItem;

    internal sealed record StartFetchRequest(Hash256 Model, int Slice, long Sequence) : WorkItem;

    internal sealed record StopFetchRequest(Hash256 Model, int Slice) : WorkItem;

    internal sealed record TorrentEventReceived(TorrentEvent Event) : WorkItem;

    internal sealed record MetadataFetched(Hash256 Model, ValidatedModelMetadata? Content, string Problem) : WorkItem;

    internal sealed record SliceFlushed(LocalReplica Replica, int Slice, Exception? Problem) : WorkItem;

    internal sealed record SeedUserFilesRequest(
        ValidatedModelMetadata Content, string SourceFolder, ImmutableArray<UserFileFingerprint> Files, SliceSet Slices,
        TaskCompletionSource Done) : WorkItem;

    internal sealed record ImportDownloadedFilesRequest(
        ValidatedModelMetadata Content, Guid Donation, string Folder, TaskCompletionSource Done) : WorkItem;

    internal sealed record ReconcileReplicasRequest(TaskCompletionSource Done) : WorkItem;

    internal sealed record SwitchNetworkRequest(Func<Task> ReplaceCore, TaskCompletionSource Done) : WorkItem;

    internal sealed record RegisterReplicaRequest(LocalModelFolder Local, CatalogueEntry Entry) : WorkItem;

    internal sealed record StopSharingRequest(Hash256 Model, bool DeleteFiles, TaskCompletionSource Done) : WorkItem;

    internal sealed record CancelDrainRequest(TaskCompletionSource<int> Done) : WorkItem;

    internal sealed record CheckUserFilesRequest(LocalModelKey Key) : WorkItem;

    internal sealed record SliceChecked(SliceVerificationResult Finding, TaskCompletionSource Done) : WorkItem;

    internal sealed record PiecesScanned(LocalReplica Replica, ImmutableArray<SliceVerificationResult> Findings)
        : WorkItem;

    internal sealed record AuditFailed(LocalReplica Replica, int Slice) : WorkItem;

    internal sealed record QueuedCallback(Func<CancellationToken, Task> Run, TaskCompletionSource Done) : WorkItem;

    internal sealed record FilesCompared(
        LocalReplica Replica, IReadOnlyList<DuplicateFilePair> Duplicates, bool IsComplete)
        : WorkItem;

    internal sealed record TrashSliceRequest(CoreOutput.TrashSliceRequest Release, long Sequence) : WorkItem;

    internal sealed record EvictSliceRequest(Hash256 Model, int Slice, long Sequence) : WorkItem;

    internal sealed record DialBackRequested(Hash256 Model, IPEndPoint Address) : WorkItem;

    internal sealed record PollReplicasRequest : WorkItem;

    internal ChannelReader<WorkItem> Reader => _work.Reader;

    public void Start(Hash256 model, int slice) => Post(new StartFetchRequest(model, slice, NextSequence()));

    public void Stop(Hash256 model, int slice) => Post(new StopFetchRequest(model, slice));

    /// <summary>Queues moving a slice to the trash, after this node has decided to give up its replica.</summary>
    public void MoveToTrash(CoreOutput.TrashSliceRequest release) =>
        Post(new TrashSliceRequest(release, NextSequence()));

    /// <summary>Queues the deletion of a cached slice, after another node has proved that it has a copy.</summary>
    public void Evict(Hash256 model, int slice) => Post(new EvictSliceRequest(model, slice, NextSequence()));

    /// <summary>
    /// Serves the user's own files in place. Completes once they are in the torrent engine and the database.
    /// <paramref name="folder"/> is the user's folder, or a single file's parent. <paramref name="files"/> date from
    /// when the files were hashed, and <paramref name="slices"/> are those that they cover completely (null: all).
    /// </summary>
    public Task AdoptAsync(
        ValidatedModelMetadata content, string folder, ImmutableArray<UserFileFingerprint> files,
        SliceSet? slices = null) => RunAsync(
        done => new SeedUserFilesRequest(content, folder, files, slices ?? SliceSet.All(content.Entry.Slices), done));

    /// <summary>
    /// Moves a complete model to its final place within a donated folder and starts serving it. Every byte in
    /// <paramref name="folder"/> must have been hashed and flushed. Completes once the model is loaded into the
    /// torrent engine and recorded in the database.
    /// </summary>
    public Task IngestAsync(ValidatedModelMetadata content, Guid donation, string folder) =>
        RunAsync(done => new ImportDownloadedFilesRequest(content, donation, folder, done));

    /// <summary>
    /// Updates which local models are open and seeded, to match the database and the current network's catalogue. This
    /// happens every second anyway; call it only to wait for the result.
    /// </summary>
    public Task ReconcileAsync() => RunAsync(done => new ReconcileReplicasRequest(done));

    /// <summary>
    /// Switches this node to another network. Stops sharing and fetching, lets the caller replace the protocol state
    /// machine, and then reports the stored slices and free space to the new one.
    /// </summary>
    /// <param name="replaceCore">Must not wait for the replica loop. Its exceptions are propagated.</param>
    public Task ReplaceNetworkAsync(Func<Task> replaceCore) =>
        RunAsync(done => new SwitchNetworkRequest(replaceCore, done));

    /// <summary>
    /// Stops sharing a model. <paramref name="deleteFiles"/> also deletes it from donated folders, even if no peer has
    /// a replica. Completes once the user's own files are no longer served.
    /// </summary>
    public Task UnshareAsync(Hash256 model, bool deleteFiles) =>
        RunAsync(done => new StopSharingRequest(model, deleteFiles, done));

    /// <summary>Cancels a drain, restores the drained slices from the trash, and returns their number.</summary>
    public async Task<int> EndDrainAsync()
    {
        var done = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        await PostAndWaitAsync(new CancelDrainRequest(done), done.Task);
        return await done.Task;
    }

    /// <summary>
    /// Reports the result of verifying a slice. Completes once a corrupt slice is no longer advertised to peers or
    /// served by the torrent engine.
    /// </summary>
    /// <exception cref="OperationCanceledException">The replica loop has stopped.</exception>
    public Task ReportFindingAsync(SliceVerificationResult finding) =>
        RunAsync(done => new SliceChecked(finding, done));

    /// <summary>Reports that a slice was corrupt or unreadable when a peer asked for proof of it.</summary>
    public void ReportFailedAudit(LocalReplica replica, int slice) => Post(new AuditFailed(replica, slice));

    /// <summary>
    /// Runs a function on <see cref="LocalReplicaEventLoop"/>, between two work items, and returns its result.
    /// </summary>
    /// <exception cref="OperationCanceledException">The replica loop has stopped.</exception>
    public async Task<T> InvokeAsync<T>(Func<CancellationToken, Task<T>> run)
    {
        T result = default!;
        await RunAsync(done => new QueuedCallback(async stopping => result = await run(stopping), done));
        return result;
    }

    /// <summary>Discards all fetch and deletion requests issued so far for a model (null: all models).</summary>
    internal async Task DiscardRequestsAsync(SwarmHandle swarm, Hash256? model, CancellationToken stopping)
    {
        // After this round trip, every request that the core based on earlier reports is in the queue.
        await swarm.FlushAsync(stopping);
        _staleBefore[model ?? default] = NextSequence();
    }

    internal bool IsStale(Hash256 model, long sequence) =>
        sequence < _staleBefore.GetValueOrDefault(model) || sequence < _staleBefore.GetValueOrDefault(default);

    /// <summary>Signals that the user's own files may have changed.</summary>
    internal void SignalInPlace() => _inPlace.Writer.TryWrite(true);

    internal ChannelReader<bool> InPlaceSignals => _inPlace.Reader;

    internal void Post(WorkItem work) => _work.Writer.TryWrite(work);

    /// <summary>Runs slow work in the background, then queues the work item that it returns, if any.</summary>
    internal void RunInBackground(Func<Task<WorkItem?>> work) => _background.Start(async () =>
    {
        if (await work() is { } next) Post(next);
    });

    /// <summary>A task that faults when background work throws.</summary>
    internal Task Failed => _background.Failed;

    /// <summary>
    /// Cancels the tasks that await queued work. Call when <see cref="LocalReplicaEventLoop"/> stops.
    /// </summary>
    internal void Close() => _stopped.TrySetCanceled();

    private long NextSequence() => Interlocked.Increment(ref _sequence);

    private Task RunAsync(Func<TaskCompletionSource, WorkItem> create)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return PostAndWaitAsync(create(done), done.Task);
    }

    private async Task PostAndWaitAsync(WorkItem work, Task done)
    {
        Post(work);
        await await Task.WhenAny(done, _stopped.Task);
    }
}
