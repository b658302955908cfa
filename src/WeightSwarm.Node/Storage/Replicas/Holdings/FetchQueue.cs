using System.Collections.Immutable;
using System.Net;
using System.Threading.Channels;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>The replica loop's ordered work queue: fetches and releases from the planner, and their results.</summary>
internal sealed class FetchQueue
{
    private readonly Channel<Work> _work =
        Channel.CreateUnbounded<Work>(new UnboundedChannelOptions { SingleReader = true });

    private readonly Channel<bool> _inPlace = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    private readonly SideWork _beside = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Per model, the sequence number below which requests are stale; the default id means all models. Used only on the
    // loop's thread.
    private readonly Dictionary<Hash256, long> _staleOrders = [];
    private long _orders;

    internal abstract record Work;

    internal sealed record StartFetch(Hash256 Model, int Slice, long Order) : Work;

    internal sealed record StopFetch(Hash256 Model, int Slice) : Work;

    internal sealed record Happened(TorrentEvent Event) : Work;

    internal sealed record Prepared(Hash256 Model, ModelContent? Content, string Problem) : Work;

    internal sealed record Secured(ModelCustody Custody, int Slice, Exception? Problem) : Work;

    internal sealed record Adopt(
        ModelContent Content, string SourceFolder, ImmutableArray<FileInPlace> Files, SliceSet Slices,
        TaskCompletionSource Done) : Work;

    internal sealed record TakeIn(ModelContent Content, Guid Donation, string Folder, TaskCompletionSource Done) : Work;

    internal sealed record Reconcile(TaskCompletionSource Done) : Work;

    internal sealed record ReplaceNetwork(Func<Task> ReplaceCore, TaskCompletionSource Done) : Work;

    internal sealed record Rebuild(LocalModel Local, Entry Entry) : Work;

    internal sealed record Unshare(Hash256 Model, bool Deletes, TaskCompletionSource Done) : Work;

    internal sealed record EndDrain(TaskCompletionSource<int> Done) : Work;

    internal sealed record LookInPlace(LocalModelKey Key) : Work;

    internal sealed record Found(SliceFinding Finding, TaskCompletionSource Done) : Work;

    internal sealed record Looked(ModelCustody Custody, ImmutableArray<SliceFinding> Findings) : Work;

    internal sealed record Imported(ModelCustody Custody, ImportSource Source, long NeededBytes) : Work;

    internal sealed record Strays(ModelCustody Custody, ImmutableArray<int> Slices) : Work;

    internal sealed record Compared(ModelCustody Custody, IReadOnlyList<Duplicate> Found, bool IsWhole) : Work;

    internal sealed record ToTrash(CoreOutput.MoveToTrash Release, long Order) : Work;

    internal sealed record Called(Hash256 Model, IPEndPoint Address) : Work;

    internal sealed record Refresh : Work;

    internal ChannelReader<Work> Reader => _work.Reader;

    /// <summary>Queues a fetch that the planner requested.</summary>
    public void Start(Hash256 model, int slice) => Post(new StartFetch(model, slice, NextOrder()));

    /// <summary>Cancels the fetch of a slice.</summary>
    public void Stop(Hash256 model, int slice) => Post(new StopFetch(model, slice));

    /// <summary>Queues a slice that the core released.</summary>
    public void MoveToTrash(CoreOutput.MoveToTrash release) => Post(new ToTrash(release, NextOrder()));

    /// <summary>Serves the owner's own files in place. Completes once they are in the engine and recorded.</summary>
    /// <param name="content">The model.</param>
    /// <param name="folder">The owner's folder, or the parent folder of a single file.</param>
    /// <param name="files">The files as they were when they were hashed.</param>
    /// <param name="slices">The slices that these files cover completely; null for all.</param>
    public Task AdoptAsync(
        ModelContent content, string folder, ImmutableArray<FileInPlace> files, SliceSet? slices = null)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(new Adopt(content, folder, files, slices ?? SliceSet.All(content.Entry.Slices), done));
        return done.Task;
    }

    /// <summary>
    /// Moves a complete model within a donation to its save folder and holds it. Every byte in
    /// <paramref name="folder"/> must have been hashed and flushed. Completes once it is in the engine and recorded.
    /// </summary>
    public Task TakeInAsync(ModelContent content, Guid donation, string folder)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(new TakeIn(content, donation, folder, done));
        return done.Task;
    }

    /// <summary>
    /// Loads and shares local models as the store and the current network require. The replica loop does this every
    /// second; call it only to wait for the result.
    /// </summary>
    public Task ReconcileAsync() => RunAsync(done => new Reconcile(done));

    /// <summary>
    /// Stops sharing and fetching for the current network, lets the caller replace the core, then reports holdings and
    /// free space to the new one.
    /// </summary>
    /// <param name="replaceCore">Must not wait for the replica loop. Its exceptions are propagated.</param>
    public Task ReplaceNetworkAsync(Func<Task> replaceCore) => RunAsync(done => new ReplaceNetwork(replaceCore, done));

    /// <summary>Stops sharing a model. Completes once the owner's files are no longer served.</summary>
    /// <param name="model">The model's id.</param>
    /// <param name="deletes">Whether its files in donations are deleted without waiting for other copies.</param>
    public Task UnshareAsync(Hash256 model, bool deletes) => RunAsync(done => new Unshare(model, deletes, done));

    /// <summary>
    /// Cancels a drain: slices that were handed over but are still on disk are held again. Returns their number.
    /// </summary>
    public Task<int> EndDrainAsync()
    {
        var done = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(new EndDrain(done));
        return done.Task;
    }

    /// <summary>
    /// Reports the result of verifying a slice. Completes once a corrupt slice has been withdrawn from the network and
    /// released by the engine.
    /// </summary>
    /// <exception cref="OperationCanceledException">The replica loop has stopped.</exception>
    public Task FoundAsync(SliceFinding finding) => RunAsync(done => new Found(finding, done));

    /// <summary>Marks the queued fetches and releases of a model (null: all models) as stale.</summary>
    internal void DiscardOrders(Hash256? model) => _staleOrders[model ?? default] = NextOrder();

    internal bool IsStale(Hash256 model, long order) =>
        order < _staleOrders.GetValueOrDefault(model) || order < _staleOrders.GetValueOrDefault(default);

    /// <summary>Signals that in-place files may have changed.</summary>
    internal void SignalInPlace() => _inPlace.Writer.TryWrite(true);

    internal ChannelReader<bool> InPlaceSignals => _inPlace.Reader;

    internal void Post(Work work) => _work.Writer.TryWrite(work);

    /// <summary>Runs slow work outside the loop, and queues its result.</summary>
    internal void Begin(Func<Task<Work?>> work) => _beside.Start(async () =>
    {
        if (await work() is { } next) Post(next);
    });

    /// <summary>Faults when background work fails.</summary>
    internal Task Failed => _beside.Failed;

    /// <summary>Marks the loop as stopped, which cancels all waiting callers.</summary>
    internal void End() => _ended.TrySetCanceled();

    private long NextOrder() => Interlocked.Increment(ref _orders);

    private async Task RunAsync(Func<TaskCompletionSource, Work> create)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(create(done));
        await await Task.WhenAny(done.Task, _ended.Task);
    }
}
