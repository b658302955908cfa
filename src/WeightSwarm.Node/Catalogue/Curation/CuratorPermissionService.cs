using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>
/// The result of removing a curator (a key allowed to add models): how many of its catalogue entries the founder
/// re-signed, and how many were dropped. Existing replicas of dropped entries stay where they are.
/// </summary>
public readonly record struct CuratorRemovalResult(int TakenOver, int Dropped);

/// <summary>
/// Lets the network's founder add and remove curators (the nodes that may edit the catalogue). Every change publishes a
/// new version of the network rules.
/// </summary>
public sealed class CuratorPermissionService(
    SigningKeySelector keys, CatalogueService catalogue, SwarmHandle swarm, Clock clock)
{
    /// <summary>
    /// Makes a node, given by name or id, a curator, or changes its permissions. It may catalogue models whose
    /// names start with <paramref name="scope"/>, up to <paramref name="budgetBytes"/> in total, for the next
    /// <paramref name="termMs"/>. Empty or 0 means no limit.
    /// </summary>
    /// <exception cref="CommandException">This node lacks the founder's key, or the node is unknown.</exception>
    public async Task AddAsync(
        string node, string scope, long budgetBytes, long termMs, CancellationToken cancellation)
    {
        using var founder = keys.LoadFounder();
        var nodes = (swarm.Current ?? throw SwarmHandle.NoNetwork()).Nodes;
        var id = NodeIdPrefixResolver.Find(node, nodes.Keys, nodes, "node", "network members");
        var (records, _) = await swarm.GetAuthoredAsync(id, cancellation);
        ImmutableArray<byte> key = records is [var signed, ..] ? [.. signed.PublicKey] : [];
        var curator = new Curator(key, termMs == 0 ? 0 : clock.Now.UnixMs + termMs, scope, budgetBytes);
        await catalogue.ChangeCharterAsync(founder, charter => AddTo(charter, curator), cancellation);
    }

    private static Charter AddTo(Charter charter, Curator curator)
    {
        var others = charter.Curators.Where(c => c.Key != curator.Key).ToList();
        if (others.Count >= RecordBodyCodec.MaxCurators)
            throw new CommandException(
                CommandExitCode.Refused, ErrorCode.TooManyCurators,
                $"the network already has {others.Count} curators, and the limit is {RecordBodyCodec.MaxCurators}: " +
                "remove one with `weightswarm network curator remove NODE`");
        return charter with { Curators = [.. others, curator] };
    }

    /// <summary>
    /// Removes a curator, given by name or id. Entries that the curator added before
    /// <paramref name="sinceMs"/> (Unix milliseconds; 0 for all), even withdrawn ones, are re-signed with the network
    /// founder's key. Entries added later are dropped.
    /// </summary>
    /// <exception cref="CommandException">This node lacks the founder's key, or the node is not a curator.</exception>
    public async Task<CuratorRemovalResult> RemoveAsync(string node, long sinceMs, CancellationToken cancellation)
    {
        using var founder = keys.LoadFounder();
        var curators = (swarm.Charter ?? throw SwarmHandle.NoNetwork()).Curators;
        var key = NodeIdPrefixResolver.Find(
            node, curators.Select(c => c.Key), swarm.Current!.Nodes, "curator", "network curator list");
        return await RemoveAsync(founder, curators.First(c => c.Key == key), sinceMs, cancellation);
    }

    /// <summary>Removes a curator whose term has ended, and takes over its entries.</summary>
    internal async Task<CuratorRemovalResult> RemoveAsync(Curator curator, CancellationToken cancellation)
    {
        using var founder = keys.LoadFounder();
        return await RemoveAsync(founder, curator, sinceMs: 0, cancellation);
    }

    /// <summary>
    /// Re-signs a curator's catalogue entries with the founder's key, then removes the curator. A curator whose term is
    /// renewed during this call stays.
    /// </summary>
    private async Task<CuratorRemovalResult> RemoveAsync(
        CatalogueSigningKey founder, Curator curator, long sinceMs, CancellationToken cancellation)
    {
        var (records, budgets) = await swarm.GetAuthoredAsync(curator.Key, cancellation);
        var (takenOver, dropped) = (0, 0);
        foreach (var old in records.Where(r => r.Kind == RecordKind.Entry && !RecordBodyCodec.IsMisnamed(r))
            .Select(RecordBodyCodec.ReadCuratedEntry).OrderBy(entry => entry.Dates.AddedMs))
        {
            if (CuratorRevocationPolicy.Decide(old, budgets.IsWithinBudget(old), sinceMs) is not { } kept)
            {
                dropped++;
                continue;
            }
            // The founder's signature would validate names outside the curator's scope.
            kept = kept with { Aliases = kept.Aliases.LimitToScope(curator.Scope) };
            await catalogue.WriteAsync(
                founder, kept.ModelId, core => ComposeTakeover(core, founder.Author.Id, old with { Entry = kept }),
                cancellation);
            if (kept.Active) takenOver++;
        }
        // Approvals have no dates, so none of a stolen key's are kept.
        var approved = MemberList.Read(records.Where(r => r.Kind == RecordKind.MemberList), founder.Author.Id).Approved;
        if (swarm.Charter is { Policy.RequiresApproval: true }) approved = approved.Add(curator.Key);
        if (sinceMs == 0 && !approved.IsEmpty)
            await catalogue.ChangeMembersAsync(founder, list => list.Inherit(approved), cancellation);
        await catalogue.ChangeCharterAsync(founder, charter => charter with
        {
            Curators = charter.Curators.RemoveAll(c => c.Key == curator.Key && c.ExpiresMs == curator.ExpiresMs),
        }, cancellation);
        return new CuratorRemovalResult(takenOver, dropped);
    }

    /// <summary>
    /// Builds the entry that the founder signs to take over <paramref name="kept"/> from a removed curator. Returns
    /// null if the founder already has an entry for the model, or if the curator withdrew a model that another key
    /// still lists.
    /// </summary>
    private static V1.Entry? ComposeTakeover(SwarmCore core, NodeId founder, AuthoredCatalogueEntry kept)
    {
        var entries = core.GetEntries(kept.Entry.ModelId);
        if (entries.Any(e => e.Author == founder && !e.IsInherited)) return null;
        // The founder's entry overrides those of the remaining curators, so it must not change what they catalogued.
        var shared = entries.Any(e => e.Author != kept.Author && e.Entry.Active)
            ? core.View?.Find(kept.Entry.ModelId) : null;
        if (!kept.Entry.Active)
            return shared is null ? RecordBodyCodec.CreateInheritedWithdrawal(kept.Entry, kept.Dates) : null;
        return RecordBodyCodec.MapEntry(shared?.Entry ?? kept.Entry, kept.Dates);
    }
}
