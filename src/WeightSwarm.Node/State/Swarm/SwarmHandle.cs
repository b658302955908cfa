using System.Threading.Channels;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.State.Swarm;

/// <summary>
/// Gives any thread access to the single-threaded <see cref="SwarmCore"/>. Inputs and queries share one ordered queue,
/// so a query sees all earlier inputs. The properties do not wait: call <see cref="FlushAsync"/> first if they must.
/// </summary>
public sealed class SwarmHandle(DaemonOptions? options = null)
{
    private readonly Channel<WorkItem> _work =
        Channel.CreateUnbounded<WorkItem>(new UnboundedChannelOptions { SingleReader = true });

    internal abstract record WorkItem;

    internal sealed record InputItem(CoreInput Value, Action? Handled) : WorkItem;

    internal sealed record QueryItem(Action<SwarmCore?> Run) : WorkItem;

    internal sealed record CallbackItem(Action Reached) : WorkItem;

    internal sealed record StartStateMachineItem(
        SwarmCore Core, IReadOnlyList<CoreInput> First, TaskCompletionSource Done)
        : WorkItem;

    internal sealed record StopStateMachineItem(
        Func<SwarmCore, IReadOnlyList<Record>> LastRecords, TaskCompletionSource Done)
        : WorkItem;

    /// <summary>
    /// A counter for detecting catalogue changes. It increases when the node stores network rules, a catalogue entry or
    /// the rejection of a submitted model, and when its protocol state machine is replaced.
    /// </summary>
    public long CatalogueVersion { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The state after the last persisted input; null while the node has no network.</summary>
    public SwarmStatus? Current
    {
        get => Volatile.Read(ref field);
        internal set
        {
            var wasPrivate = IsPrivate;
            Volatile.Write(ref field, value);
            if (IsPrivate != wasPrivate) PrivacyChanged?.Invoke();
        }
    }

    /// <summary>Raised on the state machine's thread when <see cref="IsPrivate"/> has changed.</summary>
    internal event Action? PrivacyChanged;

    /// <summary>The network's id; null if the node has none.</summary>
    public NetworkId? Network => Current?.Network;

    /// <summary>The network's rules; null until they have arrived.</summary>
    public Charter? Charter => Current?.Charter;

    /// <summary>The network's timeouts and intervals; the defaults until its rules have arrived.</summary>
    public TimingProfile Timings => Charter?.Policy.Timings switch
    {
        { IsDrill: true } when options is { Test.HasLongStallTimeouts: true } => TimingProfile.DrillWithLongTimeouts,
        var timings => timings ?? TimingProfile.Real,
    };

    /// <summary>The intervals for polling: the shortest until the rules have arrived, so no loop oversleeps.</summary>
    public TimingProfile PollTimings => Charter?.Policy.Timings ?? TimingProfile.Drill;

    /// <summary>Whether the network's torrents are private; true until the network rules have arrived.</summary>
    public bool IsPrivate => Charter?.Policy.IsPrivate ?? true;

    internal ChannelReader<WorkItem> Reader => _work.Reader;

    /// <summary>Creates the error for a command that needs a network.</summary>
    public static CommandException NoNetwork(string hint = "") => new(
        ErrorCode.NoNetwork,
        "this node belongs to no network yet: run `weightswarm setup`, `weightswarm network create NAME` or " +
        $"`weightswarm network join INVITE`{hint}");

    /// <summary>
    /// Queues an input for the protocol state machine, or drops it while the node has no network. The callback runs
    /// on the state machine's thread once the input has been handled.
    /// </summary>
    public void Post(CoreInput input, Action? handled = null) => _work.Writer.TryWrite(new InputItem(input, handled));

    /// <summary>Runs a callback on the state machine's thread after all earlier items, changing no state.</summary>
    internal void PostMarker(Action reached) => _work.Writer.TryWrite(new CallbackItem(reached));

    /// <summary>
    /// Runs a read-only query on the protocol state machine's thread, after all earlier items have been handled and
    /// persisted. The query's argument is null while the node has no network. A slow query makes the node consider
    /// itself overloaded, so use <see cref="GetSnapshotAsync"/> for work that grows with the catalogue.
    /// </summary>
    public Task<T> QueryAsync<T>(Func<SwarmCore?, T> query, CancellationToken cancellation)
    {
        var result = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        _work.Writer.TryWrite(new QueryItem(core => RunQuery(result, query, core)));
        return result.Task.WaitAsync(cancellation);
    }

    /// <summary>Runs a read-only query on the node's protocol state machine.</summary>
    /// <exception cref="CommandException">The node has no network.</exception>
    public Task<T> QueryNetworkAsync<T>(Func<SwarmCore, T> query, CancellationToken cancellation) =>
        QueryAsync(core => query(core ?? throw NoNetwork()), cancellation);

    /// <summary>Returns the state after all earlier inputs; null while the node has no network.</summary>
    public Task<SwarmSnapshot?> GetSnapshotAsync(CancellationToken cancellation) =>
        QueryAsync(core => core?.Snapshot, cancellation);

    /// <summary>Returns the state after all earlier inputs.</summary>
    /// <exception cref="CommandException">The node has no network.</exception>
    public async Task<SwarmSnapshot> RequireSnapshotAsync(CancellationToken cancellation) =>
        await GetSnapshotAsync(cancellation) ?? throw NoNetwork();

    /// <summary>Returns the network's nodes and models; null until the network rules have arrived.</summary>
    public async Task<SwarmView?> GetViewAsync(CancellationToken cancellation) =>
        (await GetSnapshotAsync(cancellation))?.View;

    /// <summary>Completes when all items queued so far have been handled and persisted.</summary>
    public Task FlushAsync(CancellationToken cancellation) => QueryAsync(_ => true, cancellation);

    /// <summary>Publishes a signed record to the network; returns once it is stored on disk.</summary>
    internal Task PublishAsync(Record record, CancellationToken cancellation)
    {
        Post(new CoreInput.RecordPublishRequested(record));
        return FlushAsync(cancellation);
    }

    /// <summary>Starts a protocol state machine; completes when its initial inputs have been handled.</summary>
    internal Task StartCoreAsync(SwarmCore core, IReadOnlyList<CoreInput> first)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _work.Writer.TryWrite(new StartStateMachineItem(core, first, done));
        return done.Task;
    }

    /// <summary>
    /// Stops the node's protocol state machine after publishing the records that <paramref name="lastRecords"/>
    /// returns. No other input is handled between the two steps. The callback runs on the state machine's thread.
    /// </summary>
    internal Task StopCoreAsync(Func<SwarmCore, IReadOnlyList<Record>> lastRecords)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _work.Writer.TryWrite(new StopStateMachineItem(lastRecords, done));
        return done.Task;
    }

    private static void RunQuery<T>(TaskCompletionSource<T> result, Func<SwarmCore?, T> query, SwarmCore? core)
    {
        try
        {
            result.SetResult(query(core));
        }
        catch (Exception e)
        {
            // Pass the exception to the caller so that the loop keeps running.
            result.SetException(e);
        }
    }
}
