using WeightSwarm.Control.Lookup;
using WeightSwarm.Control.Server;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Storage;

/// <summary>Handles <c>pin</c> and <c>unpin</c>, which choose the models that this node keeps whole.</summary>
public sealed class PinHandler(
    SwarmHandle swarm, NodeStore store, DonationLedger ledger, IReadOnlyReplicaTable table, ReplicaWorkQueue replicas,
    ModelLookup lookup, ModelContentProvider contents) : IControlHandler
{
    private const long Megabyte = 1_000_000;

    private readonly Lock _lock = new();

    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs => [new("Pin", PinAsync), new("Unpin", UnpinAsync)];

    /// <summary>Pins all of the requested models or none, and lists the pinned models.</summary>
    /// <exception cref="CommandException">The model is unknown, is declined by this node, or does not fit.</exception>
    public async Task<PinsReply> PinAsync(PinRequest request, CancellationToken cancellation)
    {
        if (request is { Model: "", Models: [] }) return await ListAsync(changed: [], cancellation);
        List<CatalogueEntry> named = [];
        foreach (var name in GetNames(request))
            named.AddRange((await lookup.FindCataloguedAsync(name, cancellation)).RequireEntries());
        var freeBytes = await replicas.InvokeAsync(_ => Task.FromResult(GetFreeBytes())).WaitAsync(cancellation);
        var entries = await swarm.QueryNetworkAsync(core => Check(core, named, freeBytes), cancellation);
        foreach (var entry in entries) Set(entry.ModelId, isPinned: true);
        return await ListAsync(entries, cancellation);
    }

    /// <summary>Unpins models, which deletes nothing, and lists the pinned models.</summary>
    /// <exception cref="CommandException">The model is unknown.</exception>
    public async Task<PinsReply> UnpinAsync(PinRequest request, CancellationToken cancellation)
    {
        // A name may have moved on since it was pinned.
        var pinned = new NameScope(ListPinned(await swarm.GetViewAsync(cancellation)).ListCommits());
        List<CatalogueEntry> entries = [];
        foreach (var name in GetNames(request))
            entries.AddRange(await contents.ResolveAsync(name, pinned, cancellation) is { Commit: not null } found
                ? found.RequireEntries() : await lookup.FindEntriesAsync(name, cancellation));
        foreach (var entry in entries) Set(entry.ModelId, isPinned: false);
        return await ListAsync(entries, cancellation);
    }

    /// <summary>Stores whether a model is pinned, and notifies the replication planner.</summary>
    internal void Set(Hash256 model, bool isPinned)
    {
        lock (_lock)
        {
            store.Pins.Set(model, isPinned);
            swarm.Post(new CoreInput.PinsChanged(store.Pins.List()));
        }
    }

    private static string[] GetNames(PinRequest request) =>
        request.Models.Count > 0 ? [.. request.Models] : [request.Model];

    private async Task<PinsReply> ListAsync(List<CatalogueEntry> changed, CancellationToken cancellation)
    {
        var models = await lookup.MapAsync(changed.DistinctBy(one => one.ModelId).ListLatestCommits(), cancellation);
        var view = await swarm.GetViewAsync(cancellation);
        var pinned = await lookup.MapAsync(ListPinned(view).ListLatestCommits(), cancellation);
        return new PinsReply { Model = models.FirstOrDefault(), Changed = { models }, Pinned = { pinned } };
    }

    private IEnumerable<CatalogueEntry> ListPinned(SwarmView? view) => store.Pins.List()
        .Select(model => view?.Find(model)?.Entry ?? store.Entries.Get(model)).OfType<CatalogueEntry>()
        .OrderBy(entry => entry.Model, StringComparer.Ordinal);

    private long GetFreeBytes() => ledger.GetStatus().Sum(table.GetUsableBytes);

    private void CheckAllowed(SwarmCore core, ModelView model)
    {
        var (entry, name, label) = (model.Entry, model.Entry.ShortName, core.View!.Labels.GetLabel(model.Entry));
        if (store.Values.Drain.Get() is not null)
            throw CreateError(
                ErrorCode.Draining, label,
                "this node is handing its copies over; to cancel, run `weightswarm drain cancel`");
        if (core.Declines.FindMatchingRule(entry) is not null || store.Unshared.List().Contains(entry.ModelId))
            throw CreateError(
                ErrorCode.Declined, label, "a rule on this node declines the model. " +
                "`weightswarm declined` shows the rule and how to remove it");
        if (GetMissingBytes(core, entry) > 0 && model.Holders.Any(holder => holder.Node == core.Self && holder.InPlace))
            throw CreateError(ErrorCode.InPlace, label, "the folder that you added has only part of the model, and " +
                $"this node never writes there. Run `weightswarm restore {ShellQuoting.Quote(name)} DIR` to get a " +
                "complete copy, and add DIR instead");
    }

    private List<CatalogueEntry> Check(SwarmCore core, List<CatalogueEntry> named, long freeBytes)
    {
        var entries = named.DistinctBy(entry => entry.ModelId).ToList();
        foreach (var entry in entries) CheckAllowed(core, ModelLookup.RequireView(core.Snapshot, entry));
        var missing = entries.Sum(entry => GetMissingBytes(core, entry));
        // A pin on a model that has left the catalogue fetches nothing.
        var promised = ListPinned(core.View).ExceptBy(entries.Select(entry => entry.ModelId), other => other.ModelId)
            .Where(other => core.View?.Find(other.ModelId) is not null)
            .Sum(other => GetMissingBytes(core, other));
        var available = Math.Max(0, freeBytes - promised);
        var subject = entries is [var only] ? $"{core.View!.Labels.GetLabel(only)}: it needs"
            : $"these {entries.Count} models: they need";
        return missing <= available ? entries : throw new CommandException(
            ErrorCode.NoRoom,
            $"cannot pin {subject} {ByteSize.Format(missing)} more, and donated folders have " +
            $"{ByteSize.Format(available)} free. Donate more with " +
            $"`{FormatDonateCommand(missing + promised - freeBytes)}`");
    }

    // A running fetch has its space reserved already.
    private static long GetMissingBytes(SwarmCore core, CatalogueEntry entry) => Enumerable.Range(0, entry.Slices)
        .Except(core.Held.GetValueOrDefault(entry.ModelId, SliceSet.Empty).Slices)
        .Except(core.Fetching.GetValueOrDefault(entry.ModelId, SliceSet.Empty).Slices).Sum(entry.GetSliceBytes);

    private string FormatDonateCommand(long moreBytes)
    {
        var emptiest = ledger.GetStatus().Where(status => status.AcceptsSlices).MaxBy(status => status.VolumeFreeBytes);
        // The extra hundredth covers file system overhead.
        var bytes = (emptiest?.Donation.QuotaBytes ?? 0) + moreBytes + moreBytes / 100;
        var megabytes = (bytes + DonationStatus.GetMetadataRoom(bytes)) / Megabyte + 2;
        var path = emptiest is not null ? $" {ShellQuoting.Quote(emptiest.Donation.Path)}"
            : ledger.GetRecentStatus().Any() ? " PATH" : "";
        return FormattableString.Invariant($"weightswarm donate {megabytes}MB{path}");
    }

    private static CommandException CreateError(ErrorCode code, string label, string reason) =>
        new(code, $"cannot pin {label}: {reason}");
}
