using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Planning.Alerts;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>The replica counts that the owner of a node in a small network has acknowledged.</summary>
/// <param name="Nodes">Number of independent nodes that can hold a copy; null for <c>single-copy</c>.</param>
/// <param name="SingleCopyModels">How many models may have only one copy, because no other node can take one.</param>
/// <param name="IsLapsed">Whether a copy has failed or left since.</param>
internal sealed record AcceptedCopies(int? Nodes, int SingleCopyModels = 0, bool IsLapsed = false)
{
    /// <summary>Whether the models that have only one copy are within what the owner has accepted.</summary>
    public bool Covers(IEnumerable<ModelAtRisk> models) => !IsLapsed && (Nodes is null or <= 1
        || models.Count(model => model.Health.Counted == 1) <= SingleCopyModels);

    /// <summary>
    /// Whether one copy of a model is accepted. <c>few-copies</c> does not cover a model that has vanished from its
    /// origin, because that copy may be the last anywhere.
    /// </summary>
    public bool AcceptsSingleCopy(ModelView model) => Nodes is null || !model.Origin.HasVanished;

    /// <summary>
    /// Creates the note that is shown instead of the warnings. For a node that is alone it advises on port forwarding,
    /// because the node cannot tell whether an invited one is trying and failing to connect.
    /// </summary>
    public Diagnostic CreateNote(string portAdvice) => Nodes is { } nodes
        ? new(
            DiagnosticKinds.FewCopies, "",
            $"The nodes can hold only {Plural.Format(nodes, "copy", "copies")} of each model, and no node can take " +
            "over if one leaves. You have acknowledged that; the loss of a copy is still reported",
            Undo(RemedyActionKind.AcceptFewCopies, "few-copies")
                .Suggest(command => $"To take that back: {command}"))
        : new(
            DiagnosticKinds.SingleCopy, "",
            "This node is alone in its network, so a model is lost if its disk fails. You have acknowledged that; " +
            "damage and loss are still reported" + (portAdvice.Length == 0 ? ""
                : $". If someone has tried to join with an invite, their node cannot reach this one. {portAdvice}"),
            Undo(RemedyActionKind.AcceptSingleCopy, "single-copy")
                .Suggest(command => $"To take that back: {command}"));

    private static RemedyAction Undo(RemedyActionKind kind, string name) =>
        new(kind, $"acknowledge {name} --undo", "Take that back") { Value = "undo" };
}

/// <summary>
/// Records that the owner accepts the few copies that a small network can hold, or the single copy of a node that is
/// alone. This only turns the warnings about it into a note; replication and risk levels are unaffected. Thread-safe.
/// </summary>
public sealed class CopyCountAcknowledgement(NodeStore store, SwarmHandle swarm, DonationLedger ledger, Clock clock)
{
    /// <summary>The command with which the owner accepts a network without a spare node.</summary>
    public const string FewCopiesCommand = "weightswarm acknowledge few-copies";

    // Keeps a check from writing back an acknowledgement that the owner has just replaced or withdrawn.
    private readonly Lock _lock = new();
    private readonly StoredValue<string?> _singleCopy = store.Values.SingleCopyNetwork;
    private readonly StoredValue<FewCopiesAcknowledgement?> _fewCopies = store.Values.FewCopies;

    /// <exception cref="CommandException">The node has no network, or is not alone in it.</exception>
    public async Task AcknowledgeSingleCopyAsync(CancellationToken cancellation)
    {
        var (id, reach) = await ReadAsync(cancellation);
        if (reach?.Others.Any() != false)
            throw new CommandException(
                ErrorCode.NotAlone,
                "this network has other nodes, which could hold more copies: `weightswarm status` shows why they do " +
                $"not, and `{FewCopiesCommand}` accepts the copies that they can hold");
        if (_singleCopy.Get() == id.ToString()) return;
        _singleCopy.Save(id.ToString());
        ForgetNotifications();
    }

    /// <exception cref="CommandException">The node has no network, or that has a spare node or a failed copy.
    /// </exception>
    public async Task AcknowledgeFewCopiesAsync(CancellationToken cancellation)
    {
        var (id, reach) = await ReadAsync(cancellation);
        if (reach is null)
            throw new CommandException(
                ErrorCode.NotJoined, "this node has not reached its network yet: `weightswarm status` shows why");
        if (NetworkDiagnostics.HasSpareNode(reach.View, reach.Now))
            throw new CommandException(
                ErrorCode.HasSpareNode,
                "this network has more nodes than copies, so there is nothing to acknowledge: `weightswarm health` " +
                "shows what a model lacks");
        if (DescribeFailedCopy(reach) is { } failure)
            throw new CommandException(ErrorCode.CopyFailed, char.ToLowerInvariant(failure[0]) + failure[1..]);
        lock (_lock)
        {
            if (Find(reach) is not { IsLapsed: false }) ForgetNotifications();
            _fewCopies.Save(new(
                id.ToString(), NetworkDiagnostics.CountStoring(reach.View, reach.Now), CountSingleCopyModels(reach)));
        }
    }

    /// <summary>Takes back <c>single-copy</c>.</summary>
    public void WithdrawSingleCopy() => _singleCopy.Save(null);

    /// <summary>Takes back <c>few-copies</c>.</summary>
    public void WithdrawFewCopies()
    {
        lock (_lock) _fewCopies.Save(null);
    }

    /// <summary>
    /// Returns what the owner has accepted, or null. An acknowledgement follows the network as it improves, and ends
    /// when it is no longer needed, so that a later loss is always reported.
    /// </summary>
    internal AcceptedCopies? Find(PeerReachability reach)
    {
        if (swarm.Network is not { } id) return null;
        if (_singleCopy.Get() == id.ToString())
        {
            if (!reach.Others.Any()) return new AcceptedCopies(Nodes: null);
            WithdrawSingleCopy();
        }
        lock (_lock)
        {
            if (_fewCopies.Get() is not { } saved || saved.Network != id.ToString()) return null;
            var accepted = Review(new AcceptedCopies(saved.Nodes, saved.SingleCopyModels), reach);
            var current = accepted is null ? null
                : saved with { Nodes = accepted.Nodes ?? 0, SingleCopyModels = accepted.SingleCopyModels };
            if (current != saved) _fewCopies.Save(current);
            return accepted;
        }
    }

    /// <summary>Compares <c>few-copies</c> with the network as it is now; null if that has a spare node.</summary>
    internal static AcceptedCopies? Review(AcceptedCopies saved, PeerReachability reach)
    {
        var nodes = NetworkDiagnostics.CountStoring(reach.View, reach.Now);
        if (nodes > reach.View.Policy.Copies) return null;
        if (nodes < saved.Nodes || DescribeFailedCopy(reach) is not null) return saved with { IsLapsed = true };
        // Just after startup, the view may still lack models.
        var isCurrent = saved.SingleCopyModels == 0 || reach.AwakeMs < reach.View.Policy.Timings.OnlineMs;
        return new AcceptedCopies(
            nodes, isCurrent ? saved.SingleCopyModels : Math.Min(saved.SingleCopyModels, CountSingleCopyModels(reach)));
    }

    private static string? DescribeFailedCopy(PeerReachability reach) =>
        reach.View.Models.FirstOrDefault(new AlertEvaluator(reach).HasFailedCopy)?.Entry.Model is { } model
            ? $"A copy of {model} can no longer be read: `weightswarm why {ShellQuoting.Quote(model)}` shows which"
            : null;

    private static int CountSingleCopyModels(PeerReachability reach) =>
        ModelHealthReport.Compute(reach).Models.Count(model => model.Counted < model.Needed);

    private async Task<(NetworkId, PeerReachability?)> ReadAsync(CancellationToken cancellation)
    {
        var snapshot = await swarm.RequireSnapshotAsync(cancellation);
        var reach = snapshot.GetReachability(clock.Now);
        return (snapshot.Network, reach?.WithView(NetworkDiagnostics.WithCurrentDonations(reach.View, ledger)));
    }

    // Otherwise recipients would be told that these are resolved, and a loss soon after would count as reported.
    private void ForgetNotifications()
    {
        store.Notifications.ForgetProblem(DiagnosticKinds.ModelAtRisk.Name);
        store.Notifications.ForgetProblem(DiagnosticKinds.NoSpareNode.Name);
        store.Notifications.ForgetProblem(DiagnosticKinds.SharedSubnet.Name);
    }
}
