using WeightSwarm.Control.Lookup;
using WeightSwarm.Control.Server;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Monitoring.History;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Models;

/// <summary>Formats history events for the CLI and the dashboard.</summary>
public static class HistoryFormatter
{
    /// <summary>The kinds of event. Programs read these names, and they are stored.</summary>
    public static ImmutableArray<string> Kinds { get; } =
    [
        "added", "withdrawn", "copied", "degraded", "lost", "repaired", "released", "erased", "origin-vanished",
        "origin-returned", "joined", "offline", "returned", "left", "pin", "removal", "approval", "block", "curator",
        "refusal", "target",
    ];

    /// <summary>Returns the name of the model or member that an event is about, or else "network".</summary>
    public static string FormatSubject(HistoryEvent item) =>
        item.Model.Length > 0 ? ModelLabels.Format(item.Model, item.Selection)
            : item.NodeId.Length > 0 ? NodeName.Format(item.NodeName, item.NodeId) : "network";

    /// <summary>Describes an event, with the size of the affected parts if it has one.</summary>
    public static string FormatDetails(HistoryEvent item) =>
        item.Bytes == 0 ? item.Text : $"{ByteSize.FormatCompact(item.Bytes)} {item.Text}";
}

/// <summary>Handles <c>history</c>.</summary>
public sealed class HistoryHandler(
    HistoryRecorder recorder, NodeStore store, SwarmHandle swarm, ModelContentProvider contents) : IControlHandler
{
    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs => [new("History", ListAsync)];

    /// <summary>Lists the events that match the request.</summary>
    public async Task<HistoryReply> ListAsync(HistoryRequest request, CancellationToken cancellation)
    {
        if (request.Kind.Length > 0 && !HistoryFormatter.Kinds.Contains(request.Kind))
            throw new CommandException(
                ErrorCode.BadKind,
                $"'{request.Kind}' is not a kind of event: use {string.Join(", ", HistoryFormatter.Kinds)}");
        await recorder.RefreshAsync(cancellation);
        var entries = ModelLookup.ListAll(await swarm.GetSnapshotAsync(cancellation), store);
        var events = store.History.List();
        if (request.Model.Length > 0) events = await SelectModelAsync(events, request.Model, entries, cancellation);
        events.RemoveAll(item => (request.Kind.Length > 0 && item.Kind != request.Kind)
            || item.AtMs < request.SinceMs || (request.UntilMs > 0 && item.AtMs >= request.UntilMs));

        var max = request.MaxPerKind == 0 ? int.MaxValue : int.CreateSaturating(request.MaxPerKind);
        var shown = events.GroupBy(item => (item.Kind, item.Stranger)).SelectMany(kind => kind.TakeLast(max));
        var labels = new ModelLabels(entries);
        var selections = entries.ToDictionary(entry => $"{entry.ModelId}", labels.GetSelection);
        var reply = new HistoryReply
        {
            Events = { events.Intersect(shown).Select(item => WithCurrentName(item, selections)) },
        };
        reply.Omitted = (uint)(events.Count - reply.Events.Count);
        return reply;
    }

    private HistoryEvent WithCurrentName(HistoryEvent item, Dictionary<string, string> selections) => new(item)
    {
        NodeName = store.History.States.GetValueOrDefault(item.NodeId)?.Subject?.NodeName ?? item.NodeName,
        Selection = selections.GetValueOrDefault(item.InfoHashV2, item.Selection),
    };

    /// <summary>Also finds models that have left the catalogue. Part of a name is the last resort.</summary>
    private async Task<List<HistoryEvent>> SelectModelAsync(
        List<HistoryEvent> events, string name, List<CatalogueEntry> entries, CancellationToken cancellation)
    {
        const StringComparison AnyCase = StringComparison.OrdinalIgnoreCase;
        var resolved = await contents.MatchAsync(name, new(entries.ListCommits()), cancellation);
        if (resolved is { Revision: not null, Commit: null }) _ = resolved.RequireCommit();
        var ids = resolved.Matches.Select(entry => entry.ModelId.ToString()).ToHashSet();
        var found = events.FindAll(item => ids.Contains(item.InfoHashV2) || item.Model.Equals(name, AnyCase)
            || (name.Length >= ModelReferenceResolver.MinPrefixLength && item.InfoHashV2.StartsWith(name, AnyCase)));
        if (found.Count + ids.Count > 0) return found;
        found = events.FindAll(item => item.Model.Length > 0 && ModelLabels
            .Format(item.Model, item.Selection, name.Contains('@', AnyCase) ? item.Revision : "")
            .Contains(name, AnyCase));
        return found.Count > 0 ? found : throw new CommandException(
            ErrorCode.NoSuchModel,
            $"no model '{name}' in the catalogue or the history; `weightswarm ls` lists the models");
    }
}
