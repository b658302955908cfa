using Google.Protobuf;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>
/// Lets the network's founder add and remove curators (the nodes that may edit the catalogue). Every change publishes a
/// new version of the network rules.
/// </summary>
public sealed class CuratorPermissionService(SigningKeySelector keys, RuleSigner rules, SwarmHandle swarm, Clock clock)
{
    /// <summary>
    /// Makes a node, given by name or id, a curator, or changes its permissions. It may catalogue models whose
    /// names start with <paramref name="scope"/>, up to <paramref name="budgetBytes"/> in total, for the next
    /// <paramref name="termMs"/>. Empty or 0 means no limit.
    /// </summary>
    /// <exception cref="CommandException">This node lacks the founder's key, or the node is unknown.</exception>
    public async Task<CuratorTakeoverResult> AddAsync(
        string node, string scope, long budgetBytes, long termMs, CancellationToken cancellation)
    {
        using var founder = keys.LoadFounder();
        var (charter, nodes) = (swarm.RequireCharter(), swarm.Current!.Nodes);
        var id = NodeIdPrefixResolver.Find(
            node, nodes.Keys.Union(charter.Curators.Select(c => c.Key)), nodes, "node", "network members");
        var key = charter.FindCurator(id)?.PublicKey
            ?? await swarm.QueryNetworkAsync(core => core.GetPublicKey(id), cancellation);
        if (key.IsEmpty)
            throw new CommandException(
                ErrorCode.NoSuchNode,
                $"{swarm.Current!.Describe(id)} has left or is offline: try again when it is back");
        var others = charter.Curators.Where(c => c.Key != id).ToList();
        if (others.Count >= RecordBodyCodec.MaxCurators)
            throw new CommandException(
                ErrorCode.TooManyCurators,
                $"the network already has {others.Count} curators, and the limit is {RecordBodyCodec.MaxCurators}: " +
                "remove one with `weightswarm network curator remove NODE`");
        var change = new V1.CuratorChange
        {
            Key = ByteString.CopyFrom(key.AsSpan()),
            ExpiresMs = termMs == 0 ? 0 : clock.Now.UnixMs + termMs,
            Scope = scope,
            BudgetBytes = budgetBytes,
        };
        return await rules.ChangeAsync(founder, [new() { Curator = change }], cancellation);
    }

    /// <summary>
    /// Removes a curator, given by name or id. Entries that the curator added before
    /// <paramref name="sinceMs"/> (Unix milliseconds; 0 for all), even withdrawn ones, are re-signed with the network
    /// founder's key. Entries added later are dropped.
    /// </summary>
    /// <exception cref="CommandException">This node lacks the founder's key, or the node is not a curator.</exception>
    public async Task<CuratorTakeoverResult> RemoveAsync(string node, long sinceMs, CancellationToken cancellation)
    {
        using var founder = keys.LoadFounder();
        var change = CreateRemoval(Find(node), clock.Now.UnixMs);
        change.SinceMs = sinceMs;
        return await rules.ChangeAsync(founder, [new() { Curator = change }], cancellation);
    }

    /// <summary>Returns the curator with a name or id.</summary>
    /// <exception cref="CommandException">The node is not a curator.</exception>
    public Curator Find(string node)
    {
        var curators = (swarm.Charter ?? throw SwarmHandle.NoNetwork()).Curators;
        var key = NodeIdPrefixResolver.Find(
            node, curators.Select(c => c.Key), swarm.Current!.Nodes, "curator", "network curator list");
        return curators.First(c => c.Key == key);
    }

    /// <summary>Removes a curator whose term has ended, unless it is renewed, and takes over its entries.</summary>
    internal async Task<CuratorTakeoverResult> RemoveAsync(Curator curator, CancellationToken cancellation)
    {
        using var founder = keys.LoadFounder();
        var change = CreateRemoval(curator, curator.ExpiresMs);
        change.IsExpiry = true;
        return await rules.ChangeAsync(founder, [new() { Curator = change }], cancellation);
    }

    private static V1.CuratorChange CreateRemoval(Curator curator, long endMs) =>
        new() { Key = ByteString.CopyFrom(curator.PublicKey.AsSpan()), ExpiresMs = endMs, Removes = true };
}
