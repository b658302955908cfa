using System.Threading.Channels;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// The ordered work queue of <see cref="LocalReplicaEventLoop"/>: requests to fetch, serve and delete model slices, and
/// the results of background work. A method that waits for its request is cancelled if the loop stops first.
/// </summary>
public sealed class ReplicaWorkQueue
{
    private readonly Channel<(WorkItem, TaskCompletionSource?)> _work =
        Channel.CreateUnbounded<(WorkItem, TaskCompletionSource?)>(new UnboundedChannelOptions { SingleReader = true });

    private readonly Channel<bool> _inPlace = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    private readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private long _sequence, _posted;
    private int _localJobs;

    internal abstract record WorkItem;

    /// <summary>A decision of the planner. <c>Sequence</c> orders it relative to reloads of the model.</summary>
    internal sealed record PlannerRequest(CoreOutput Output, long Sequence) : WorkItem;

    internal sealed record SeedUserFilesRequest(
        ModelContent Content, string SourceFolder, ImmutableArray<UserFileFingerprint> Files, SliceSet Slices)
        : WorkItem;

    internal sealed record ImportDownloadedFilesRequest(
        ModelContent Content, Guid Donation, string Folder, SliceSet Slices) : WorkItem;

    internal sealed record ReconcileReplicasRequest : WorkItem;

    internal sealed record SwitchNetworkRequest(Func<Task> ReplaceCore) : WorkItem;

    internal sealed record UnshareRequested(Hash256 Model, bool DeleteFiles) : WorkItem;

    internal sealed record CancelDrainRequest(Action<int> OnRestored) : WorkItem;

    internal sealed record CheckUserFilesRequest(LocalModelKey Key) : WorkItem;

    internal sealed record SliceChecked(SliceVerificationResult Finding) : WorkItem;

    internal sealed record AuditFailed(LocalReplica Replica, int Slice) : WorkItem;

    internal sealed record DialBackRequested(Hash256 Model, IPEndPoint Address) : WorkItem;

    internal sealed record PollReplicasRequest : WorkItem;

    /// <summary>Work whose sender can name the handler, such as the result of a background job.</summary>
    internal sealed record QueuedCallback(Func<CancellationToken, Task> Run, Hash256? Model = null) : WorkItem;

    /// <summary>The queued work. <c>Done</c> is null if nobody waits for it.</summary>
    internal ChannelReader<(WorkItem Work, TaskCompletionSource? Done)> Reader => _work.Reader;

    /// <summary>The number of items queued since startup, apart from those that their sender waits for.</summary>
    internal long Posted => Interlocked.Read(ref _posted);

    /// <summary>Whether a watched job that needs no peer has yet to queue its result.</summary>
    internal bool HasLocalJobs => Volatile.Read(ref _localJobs) > 0;

    internal void Start(Hash256 model, int slice) => Post(new CoreOutput.StartFetchRequest(model, slice));

    internal void Prefetch(CoreOutput.PrefetchRequest prefetch) => Post(prefetch);

    internal void Stop(Hash256 model, int slice) => Post(new CoreOutput.StopFetchRequest(model, slice));

    /// <summary>Queues moving a slice to the trash, after this node has decided to give up its replica.</summary>
    internal void MoveToTrash(CoreOutput.TrashSliceRequest release) => Post(release);

    /// <summary>
    /// Serves the user's own files in place. Completes once they are in the torrent engine and the database.
    /// <paramref name="folder"/> is the user's folder, or a single file's parent. <paramref name="files"/> date from
    /// when the files were hashed, and <paramref name="slices"/> are those that they cover completely (null: all).
    /// </summary>
    public Task AdoptAsync(
        ModelContent content, string folder, ImmutableArray<UserFileFingerprint> files,
        SliceSet? slices = null) => RunAsync(
        new SeedUserFilesRequest(content, folder, files, slices ?? SliceSet.All(content.Entry.Slices)));

    /// <summary>
    /// Moves a download to its final place within a donated folder and starts serving it. Every byte of the
    /// <paramref name="slices"/> must have been hashed and flushed. Completes once the model is loaded into the
    /// torrent engine and recorded in the database.
    /// </summary>
    internal Task IngestAsync(ModelContent content, Guid donation, string folder, SliceSet slices) =>
        RunAsync(new ImportDownloadedFilesRequest(content, donation, folder, slices));

    /// <summary>
    /// Updates which local models are open and seeded, to match the database and the current network's catalogue. This
    /// happens every second anyway; call it only to wait for the result.
    /// </summary>
    public Task ReconcileAsync() => RunAsync(new ReconcileReplicasRequest());

    /// <summary>
    /// Switches this node to another network. Stops sharing and fetching, lets the caller replace the protocol state
    /// machine, and then reports the stored slices and free space to the new one.
    /// </summary>
    /// <param name="replaceCore">Must not wait for the replica loop. Its exceptions are propagated.</param>
    internal async Task ReplaceNetworkAsync(Func<Task> replaceCore)
    {
        var replaced = Task.CompletedTask;
        await RunAsync(new SwitchNetworkRequest(() => replaced = Task.Run(replaceCore)));
        await replaced;
    }

    /// <summary>
    /// Stops sharing a model. <paramref name="deleteFiles"/> also deletes it from donated folders, even if no peer has
    /// a replica. Completes once the user's own files are no longer served.
    /// </summary>
    public Task UnshareAsync(Hash256 model, bool deleteFiles) =>
        RunAsync(new UnshareRequested(model, deleteFiles));

    /// <summary>Cancels a drain, restores the drained slices from the trash, and returns their number.</summary>
    public async Task<int> EndDrainAsync()
    {
        var restored = 0;
        await RunAsync(new CancelDrainRequest(count => restored = count));
        return restored;
    }

    /// <summary>
    /// Reports the result of verifying a slice. Completes once a corrupt slice is no longer advertised to peers or
    /// served by the torrent engine.
    /// </summary>
    /// <exception cref="OperationCanceledException">The replica loop has stopped.</exception>
    internal Task ReportFindingAsync(SliceVerificationResult finding) =>
        RunAsync(new SliceChecked(finding));

    /// <summary>Reports that a slice was corrupt or unreadable when a peer asked for proof of it.</summary>
    internal void ReportFailedAudit(LocalReplica replica, int slice) => Post(new AuditFailed(replica, slice));

    /// <summary>
    /// Runs a function on <see cref="LocalReplicaEventLoop"/>, between two work items, and returns its result.
    /// </summary>
    /// <exception cref="OperationCanceledException">The replica loop has stopped.</exception>
    public async Task<T> InvokeAsync<T>(Func<CancellationToken, Task<T>> run)
    {
        T result = default!;
        await RunAsync(new QueuedCallback(async stopping => result = await run(stopping)));
        return result;
    }

    /// <summary>Signals that the user's own files may have changed.</summary>
    internal void SignalInPlace() => _inPlace.Writer.TryWrite(true);

    internal ChannelReader<bool> InPlaceSignals => _inPlace.Reader;

    internal void Post(WorkItem work)
    {
        _work.Writer.TryWrite((work, null));
        Interlocked.Increment(ref _posted);
    }

    internal void Post(Func<CancellationToken, Task> run, Hash256? model = null) =>
        Post(new QueuedCallback(run, model));

    private void Post(CoreOutput output) => Post(new PlannerRequest(output, NextSequence()));

    /// <summary>Passes a background job's error, if any, to the loop.</summary>
    internal void Watch(Task job, bool needsPeers = false) => _ = AfterAsync(job, needsPeers, () =>
    {
        if (!job.IsCompletedSuccessfully) Post(_ => job);
    });

    /// <summary>
    /// Handles the result of a model's background job on the loop. If the job fails, the loop reloads the model, and
    /// <paramref name="onFailed"/> must reset whatever outlives that.
    /// </summary>
    internal void Watch<T>(
        Hash256 model, Task<T> job, Func<T, Task> onCompleted, Action? onFailed = null, bool needsPeers = false)
    {
        _ = AfterAsync(job, needsPeers, () => Post(_ => HandleAsync(), model));

        async Task HandleAsync()
        {
            if (!job.IsCompletedSuccessfully) onFailed?.Invoke();
            await onCompleted(await job);
        }
    }

    /// <summary>
    /// Cancels the tasks that await queued work. Call when <see cref="LocalReplicaEventLoop"/> stops.
    /// </summary>
    internal void Close() => _stopped.TrySetCanceled();

    internal long NextSequence() => Interlocked.Increment(ref _sequence);

    private async Task RunAsync(WorkItem work)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _work.Writer.TryWrite((work, done));
        await await Task.WhenAny(done.Task, _stopped.Task);
    }

    private async Task AfterAsync(Task job, bool needsPeers, Action then)
    {
        if (!needsPeers) Interlocked.Increment(ref _localJobs);
        await job.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        then();
        if (!needsPeers) Interlocked.Decrement(ref _localJobs);
    }
}
