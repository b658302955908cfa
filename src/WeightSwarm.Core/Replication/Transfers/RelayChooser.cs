using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Replication.Transfers;

/// <summary>
/// Chooses the relay for each of a download's tunnels to one holder. Only a transfer shows how fast a relay is, so each
/// is tried once. Further tunnels are spread over those that are at least half as fast as the best.
/// </summary>
public sealed class RelayChooser
{
    // Null until the relay's tunnel has been measured.
    private readonly SortedDictionary<NodeId, long?> _rates = [];
    private int _turn;

    /// <summary>Returns one of the relays, which are given in order of preference; null if there is none.</summary>
    public NodeId? Choose(IReadOnlyList<NodeId> relays)
    {
        if (relays.Count == 0) return null;
        foreach (var relay in relays)
            if (_rates.TryAdd(relay, null))
                return relay;
        var best = relays.Max(relay => _rates[relay] ?? 0);
        var good = relays.Where(relay => _rates[relay] is not { } rate || 2 * rate >= best).ToList();
        return good[_turn++ % good.Count];
    }

    /// <summary>Records the latest rate of one tunnel through a relay, in bytes per second.</summary>
    public void OnMeasured(NodeId relay, long rate) => _rates[relay] = rate;
}
