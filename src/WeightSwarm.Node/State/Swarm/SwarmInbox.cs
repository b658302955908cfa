using System.Threading.Channels;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.State.Swarm;

/// <summary>The queue in front of the core: what happened, and what somebody wants to know, in order.</summary>
internal sealed class SwarmInbox
{
    private readonly Channel<Work> _work =
        Channel.CreateUnbounded<Work>(new UnboundedChannelOptions { SingleReader = true });

    internal abstract record Work;

    internal sealed record Input(CoreInput Value, Action? Handled) : Work;

    internal sealed record Question(Action<SwarmCore?> Ask) : Work;

    internal sealed record Marker(Action Reached) : Work;

    internal sealed record Begin(SwarmCore Core, IReadOnlyList<CoreInput> First, TaskCompletionSource Done) : Work;

    internal sealed record End(Func<SwarmCore, IReadOnlyList<Record>> LastRecords, TaskCompletionSource Done) : Work;

    /// <summary>Grows whenever the core is replaced or accepts a charter, an entry or a refusal.</summary>
    internal long CatalogueVersion { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    internal ChannelReader<Work> Reader => _work.Reader;

    /// <summary>For verbs that need a network.</summary>
    public static ControlException NoNetwork() => new(
        ControlExit.Refused, "no-network",
        "this node belongs to no network yet: found one with `weightswarm network create NAME`, or join one with " +
        "`weightswarm network join INVITE`");

    /// <summary>Queues an input. What comes before the node has a network is dropped.</summary>
    /// <param name="input">What happened.</param>
    /// <param name="handled">Called on the core's thread once that is done.</param>
    public void Post(CoreInput input, Action? handled = null) => _work.Writer.TryWrite(new Input(input, handled));

    /// <summary>Calls back, on the core's thread, when all that was posted before has been handled; the core itself
    /// does not notice.</summary>
    public void Mark(Action reached) => _work.Writer.TryWrite(new Marker(reached));

    /// <summary>
    /// Asks the core something, on its own thread, after everything posted before has been handled and kept on disk;
    /// the argument is null while the node has no network. The question must only read.
    /// </summary>
    public Task<T> AskAsync<T>(Func<SwarmCore?, T> question, CancellationToken cancellation)
    {
        var answer = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        _work.Writer.TryWrite(new Question(core => Answer(answer, question, core)));
        return answer.Task.WaitAsync(cancellation);
    }

    /// <summary>The same, of a node that has a network.</summary>
    /// <exception cref="ControlException">It has none.</exception>
    public Task<T> AskNetworkAsync<T>(Func<SwarmCore, T> question, CancellationToken cancellation) =>
        AskAsync(core => question(core ?? throw NoNetwork()), cancellation);

    /// <summary>Whether the network keeps its torrents to itself; until its rules are known they stay here.</summary>
    public Task<bool> IsPrivateAsync(CancellationToken cancellation) =>
        AskAsync(core => core?.Charter?.Policy.IsPrivate ?? true, cancellation);

    /// <summary>Publishes a record; returns once it is on disk.</summary>
    public Task PublishAsync(Record record, CancellationToken cancellation)
    {
        Post(new CoreInput.Publish(record));
        return AskAsync(_ => true, cancellation);
    }

    /// <summary>Gives the loop its core; done when the first inputs are handled.</summary>
    public Task BeginAsync(SwarmCore core, IReadOnlyList<CoreInput> first)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _work.Writer.TryWrite(new Begin(core, first, done));
        return done.Task;
    }

    /// <summary>Publishes a core's last records and then discards it, with no other input in between.</summary>
    /// <param name="lastRecords">Called on the core's thread.</param>
    internal Task EndAsync(Func<SwarmCore, IReadOnlyList<Record>> lastRecords)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _work.Writer.TryWrite(new End(lastRecords, done));
        return done.Task;
    }

    private static void Answer<T>(TaskCompletionSource<T> answer, Func<SwarmCore?, T> question, SwarmCore? core)
    {
        try
        {
            answer.SetResult(question(core));
        }
        catch (Exception e)
        {
            // The asker's fault, not the loop's: it gets the exception, the loop goes on.
            answer.SetException(e);
        }
    }
}
