using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Core.Replication.Planning.Forecasts;

/// <summary>A hypothetical change to the network.</summary>
public abstract record WhatIfScenario
{
    /// <summary>The syntax that <see cref="Parse"/> accepts, for messages.</summary>
    public const string Forms = "\"lose 30%\", \"copies=4\" or \"leave NODE\"";

    private WhatIfScenario()
    {
    }

    /// <summary>A percentage of the nodes, chosen at random, fail permanently at the same time.</summary>
    public sealed record RandomNodeLoss(int Percent) : WhatIfScenario;

    /// <summary>The network's default replica count changes. Models with their own target keep it.</summary>
    public sealed record ReplicaTargetChange(int Wanted) : WhatIfScenario;

    /// <summary>A node, given by name or id, leaves permanently without handing over its replicas.</summary>
    public sealed record NodeDeparture(string Node) : WhatIfScenario;

    /// <summary>Parses a scenario. Returns null unless it matches one of <see cref="Forms"/>.</summary>
    public static WhatIfScenario? Parse(string text)
    {
        var words = text.Trim();
        if (StripPrefix(words, "lose ") is { } part && part.EndsWith('%')
            && ParseNumber(part[..^1], 1, 99) is { } percent)
            return new RandomNodeLoss(percent);
        if (StripPrefix(words, "copies") is { } given && given.TrimStart() is ['=', .. var wanted] &&
            ParseNumber(wanted, 1, 64) is { } copies)
            return new ReplicaTargetChange(copies);
        if (StripPrefix(words, "leave ") is { } node && node.Trim() is { Length: > 0 } id)
            return new NodeDeparture(id);
        return null;
    }

    /// <summary>Returns a copy of the network view with a different default number of replicas.</summary>
    public static SwarmView WithCopies(SwarmView view, int wanted) =>
        view with { Policy = view.Policy with { Copies = wanted } };

    /// <summary>Returns a copy of the network view in which the given nodes are offline and considered lost.</summary>
    public static SwarmView WithoutNodes(SwarmView view, IReadOnlyCollection<NodeId> gone, Instant now)
    {
        var nodes = view.Nodes.ToBuilder();
        var since = now.MonotonicMs - view.Policy.Timings.LostMs - 1;
        foreach (var id in gone)
            if (nodes.TryGetValue(id, out var node))
                nodes[id] = node with { AbsentSinceMs = since };
        return view with { Nodes = nodes.ToImmutable() };
    }

    /// <summary>
    /// Selects the nodes that fail in one simulated trial: the given percentage, rounded up, of the nodes whose
    /// replicas count. The choice is pseudo-random and determined by the seed and the trial number.
    /// </summary>
    public static ImmutableArray<NodeId> DrawLostNodes(SwarmView view, int percent, ulong seed, int draw, Instant now)
    {
        var counted = view.Nodes.Values.Where(
            n => n.Id == view.Self || n.GetAwayMs(now) <= view.Policy.Timings.GraceMs).ToList();
        Span<byte> name = stackalloc byte[12];
        System.Buffers.Binary.BinaryPrimitives.WriteUInt64BigEndian(name, seed);
        System.Buffers.Binary.BinaryPrimitives.WriteInt32BigEndian(name[8..], draw);
        var order = RendezvousHashing.ComputeOrderDigest(view.EpochSalt, Hash256.Compute(name));
        return
        [
            .. counted.OrderBy(n => RendezvousHashing.Draw(order, RendezvousHashing.ComputeNodeDigest(n.Id)))
                .ThenBy(n => n.Id)
                .Take(((counted.Count * percent) + 99) / 100).Select(n => n.Id),
        ];
    }

    private static string? StripPrefix(string text, string start) =>
        text.StartsWith(start, StringComparison.OrdinalIgnoreCase) ? text[start.Length..] : null;

    private static int? ParseNumber(string text, int min, int max) =>
        int.TryParse(text.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out var number) &&
        number >= min && number <= max ? number : null;
}
