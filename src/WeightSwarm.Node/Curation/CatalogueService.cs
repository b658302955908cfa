using Google.Protobuf;
using WeightSwarm.Core;
using WeightSwarm.Core.Identity;
using WeightSwarm.Core.Models;
using WeightSwarm.Core.Records;
using WeightSwarm.Core.Rules;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Gossip;
using WeightSwarm.Node.Runtime;

namespace WeightSwarm.Node.Curation;

/// <summary>Where entries are written: with a key, within its budget, for the network to keep.</summary>
public sealed class CatalogueService(CatalogueKeys keys, SwarmInbox inbox, Clock clock)
{
    /// <summary>
    /// Signs an entry and publishes it; durable on return. A model that is already catalogued keeps its date and its
    /// position in the curator's budget.
    /// </summary>
    public async Task WriteAsync(CatalogueKey key, Entry entry, CancellationToken cancellation)
    {
        var dates = await inbox.AskAsync(core => GetDatesToKeep(core, key.Author.Id, entry.ModelId), cancellation);
        await WriteAsync(key, entry, dates, cancellation);
    }

    /// <summary>Signs an entry with given dates (null: those of now) and publishes it; durable on return.</summary>
    public Task WriteAsync(CatalogueKey key, Entry entry, EntryDates? dates, CancellationToken cancellation) =>
        PublishAsync(
            key, RecordKind.Entry, entry.ModelId.ToArray(),
            dates is { } kept ? RecordBodies.Entry(entry, kept) : RecordBodies.Entry(entry), cancellation);

    /// <summary>Signs a changed charter and publishes it; durable on return.</summary>
    /// <param name="founder">The founder's key.</param>
    /// <param name="change">Computes the new charter from the current one. It must not block.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    public async Task ChangeCharterAsync(
        CatalogueKey founder, Func<Charter, Charter> change, CancellationToken cancellation)
    {
        var charter = await inbox.AskAsync(core => core?.Charter ?? throw NetworkService.NoNetwork(), cancellation);
        await PublishAsync(founder, RecordKind.Charter, [], RecordBodies.Charter(change(charter)), cancellation);
    }

    private Task PublishAsync(
        CatalogueKey key, RecordKind kind, byte[] subject, IMessage body, CancellationToken cancellation) =>
        inbox.PublishAsync(key.Author.Make(kind, subject, body, RecordSet.CatalogueTtlMs, clock.Now), cancellation);

    private EntryDates? GetDatesToKeep(SwarmCore? core, NodeId author, Hash256 model)
    {
        if (core?.View?.Find(model) is not { } view) return null;
        var own = core.GetEntries(model).FirstOrDefault(e => e.Author == author && e.Entry.Active);
        return new EntryDates(view.AddedMs, own?.Dates.AddedSeq ?? ulong.MaxValue, clock.Now.UnixMs);
    }

    /// <summary>
    /// Takes a model out of the catalogue: no more copies are made of it, and none is deleted. Answers the entry, and
    /// how many other curators keep it in.
    /// </summary>
    /// <exception cref="ControlException">It is another curator's.</exception>
    public async Task<(Entry Entry, int Others)> WithdrawAsync(Entry entry, CancellationToken cancellation)
    {
        using var key = await keys.ForAsync(entry.Model, cancellation) ?? throw NoCurator(entry.Model);
        var authors = await AuthorsAsync(entry, cancellation);
        var isFounder = key.Curator is null;
        if (!isFounder && !authors.Contains(key.Author.Id))
            throw new ControlException(
                ControlExit.Refused, "not-yours",
                $"{entry.Model} was catalogued by another curator: only that one, or the founder, withdraws it");
        await WriteAsync(key, entry with { Active = false }, cancellation);
        return (entry, isFounder ? 0 : authors.Count - 1);
    }

    /// <summary>Whose active entries there are for a model.</summary>
    public Task<IReadOnlyList<NodeId>> AuthorsAsync(Entry entry, CancellationToken cancellation)
    {
        var subject = Hash256.Of(entry.ModelId.ToArray());
        return inbox.AskAsync<IReadOnlyList<NodeId>>(core => core!.Records
            .Where(r => r.Kind == RecordKind.Entry && r.Key.Subject == subject && RecordBodies.Entry(r).Active)
            .Select(r => r.Author).ToList(), cancellation);
    }

    /// <summary>For what an entry would come to.</summary>
    /// <exception cref="ControlException">It is more than the curator was trusted with.</exception>
    public async Task RefuseOverBudgetAsync(CatalogueKey key, Entry entry, CancellationToken cancellation)
    {
        if (key.Curator is not { BudgetBytes: > 0 } curator) return;
        var used = await inbox.AskAsync(
            core => core!.Curation.Accounts.GetValueOrDefault(curator.Key)?.Bytes ?? 0, cancellation);
        if (entry.Bytes <= curator.BudgetBytes - used) return;
        throw new ControlException(
            ControlExit.Refused, "over-budget",
            $"{entry.Model} has {SizeText.Format((ulong)entry.Bytes)}, and of this curator's budget of "
                + $"{SizeText.Format((ulong)curator.BudgetBytes)} {SizeText.Format((ulong)used)} are used: ask the "
                + "founder for a larger one, or withdraw something");
    }

    /// <summary>For a node whose key may not write about a model.</summary>
    public static ControlException NoCurator(string model) => new(
        ControlExit.Refused, "no-curator",
        $"this node holds no key that may catalogue {model}; `weightswarm network curator list` shows who may");
}
