using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>What became of the entries of a curator that was removed.</summary>
/// <param name="TakenOver">They are the founder's now.</param>
/// <param name="Dropped">Nobody answers for them any more; what exists of them stays where it is.</param>
internal readonly record struct Succession(int TakenOver, int Dropped);

/// <summary>Who may add to the catalogue, by the founder's word. Every change is a new charter.</summary>
internal sealed class CuratorService(CatalogueKeys keys, CatalogueService catalogue, SwarmInbox inbox, Clock clock)
{
    /// <summary>Names a curator, or changes what one may do.</summary>
    /// <param name="node">Its id, or the beginning of it.</param>
    /// <param name="scope">Prefix of model names; empty: all.</param>
    /// <param name="budgetBytes">Of all its active entries; 0: no limit.</param>
    /// <param name="termMs">From now; 0: for ever.</param>
    /// <param name="cancellation">Ends the waiting.</param>
    /// <exception cref="ControlException">No founder's key here, or no such node is known.</exception>
    public async Task AddAsync(
        string node, string scope, long budgetBytes, long termMs, CancellationToken cancellation)
    {
        using var founder = keys.Founder();
        var key = await inbox.AskNetworkAsync(
            core => core.KeyOf(NodeLookup.Find(node, core.Nodes.Keys, "node", "peers")), cancellation);
        var curator = new Curator(key, termMs == 0 ? 0 : clock.Now.UnixMs + termMs, scope, budgetBytes);
        await catalogue.ChangeCharterAsync(founder, charter => AddTo(charter, curator), cancellation);
    }

    private static Charter AddTo(Charter charter, Curator curator)
    {
        var others = charter.Curators.Where(c => c.Key != curator.Key).ToList();
        if (others.Count >= RecordBodies.MaxCurators)
            throw new ControlException(
                ControlExit.Refused, "too-many-curators",
                $"the network has {others.Count} curators, and no more than {RecordBodies.MaxCurators} fit: "
                    + "remove one with `weightswarm network curator remove NODE`");
        return charter with { Curators = [.. others, curator] };
    }

    /// <summary>
    /// Takes a curator's key out of the charter. Its entries of before <paramref name="sinceMs"/> become the founder's
    /// first, so that no model is without an entry for a moment, and with them what was withdrawn later; what was added
    /// later is dropped.
    /// </summary>
    /// <param name="node">Its id, or the beginning of it.</param>
    /// <param name="sinceMs">Unix milliseconds; 0: all are taken over.</param>
    /// <param name="cancellation">Ends the waiting.</param>
    /// <exception cref="ControlException">No founder's key here, or it is no curator.</exception>
    public async Task<Succession> RemoveAsync(string node, long sinceMs, CancellationToken cancellation)
    {
        using var founder = keys.Founder();
        var curator = await inbox.AskAsync(core => CuratorOf(CharterOf(core), node), cancellation);
        return await RemoveAsync(founder, curator, sinceMs, cancellation);
    }

    /// <summary>Takes over a curator's entries and removes its key, unless its term changes meanwhile.</summary>
    internal async Task<Succession> RemoveAsync(
        CatalogueKey founder, Curator curator, long sinceMs, CancellationToken cancellation)
    {
        var (records, curation) = await inbox.AskNetworkAsync(
            core => (core.ListRecords(curator.Key), core.Curation), cancellation);
        var (takenOver, dropped) = (0, 0);
        foreach (var old in records.Where(r => r.Kind == RecordKind.Entry && !RecordBodies.IsMisnamed(r))
            .Select(RecordBodies.CuratedEntry).OrderBy(entry => entry.Dates.AddedMs))
        {
            if (CuratorHandover.Decide(old, curation.Counts(old), sinceMs) is not { } kept)
            {
                dropped++;
                continue;
            }
            await catalogue.WriteAsync(
                founder, kept.ModelId, core => ComposeTakeover(core, founder.Author.Id, old with { Entry = kept }),
                cancellation);
            if (kept.Active) takenOver++;
        }
        await catalogue.ChangeCharterAsync(founder, charter => charter with
        {
            Curators = charter.Curators.RemoveAll(c => c.Key == curator.Key && c.ExpiresMs == curator.ExpiresMs),
        }, cancellation);
        return new Succession(takenOver, dropped);
    }

    /// <summary>The founder's entry in place of a curator's; null if the founder has already decided.</summary>
    private static V1.Entry? ComposeTakeover(SwarmCore core, NodeId founder, CuratedEntry kept)
    {
        var entries = core.GetEntries(kept.Entry.ModelId);
        if (entries.Any(e => e.Author == founder && !e.IsInherited)) return null;
        // The founder's entry overrides those of the remaining curators, so it must not change what they catalogued.
        var shared = entries.Any(e => e.Author != kept.Author && e.Entry.Active)
            ? core.View?.Find(kept.Entry.ModelId) : null;
        if (!kept.Entry.Active) return shared is null ? RecordBodies.InheritedWithdrawal(kept.Entry, kept.Dates) : null;
        return RecordBodies.Entry(shared?.Entry ?? kept.Entry, kept.Dates);
    }

    private static Charter CharterOf(SwarmCore? core) => core?.Charter ?? throw SwarmInbox.NoNetwork();

    private static Curator CuratorOf(Charter charter, string text)
    {
        var key = NodeLookup.Find(text, charter.Curators.Select(c => c.Key), "curator", "network curator list");
        return charter.Curators.First(c => c.Key == key);
    }
}
