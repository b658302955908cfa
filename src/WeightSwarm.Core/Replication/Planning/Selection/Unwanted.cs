using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// Finds slices that need replicas but that no node will take, and explains why. Nodes on probation count as willing.
/// An instance is valid for one view at one time, and is not thread-safe.
/// </summary>
public sealed class Unwanted
{
    private const int MaxReasons = 4;

    private readonly SliceCounter _counter;
    private readonly NodeIndex _nodes;

    /// <summary>Creates an instance for a view.</summary>
    public Unwanted(SwarmView view, Instant now)
    {
        _counter = new SliceCounter(view, now);
        _nodes = _counter.Nodes;
    }

    /// <summary>Explains the model's first slice that no node will take, or returns null if there is none.</summary>
    public string? WhyNobody(ModelView model)
    {
        for (var slice = 0; slice < model.Entry.Slices; slice++)
            if (WhyNobody(model, slice) is { } why)
                return why;
        return null;
    }

    /// <summary>
    /// Explains why no node will take a slice. Returns null if it needs no replica, has no source, or some node can
    /// take it.
    /// </summary>
    public string? WhyNobody(ModelView model, int slice)
    {
        var tally = _counter.Tally(model, slice);
        var isHere = tally.Sources > 0 || (_nodes.Self >= 0 && _nodes.IsHolding(_nodes.Self));
        if (tally.Need == 0 || !isHere) return null;
        var found = new Answers();
        var bytes = model.Entry.SliceBytes(slice);
        for (var node = 0; node < _nodes.Count; node++)
            if (!_nodes.IsHolding(node) && !found.Note(_nodes, node, model.Entry, bytes))
                return null;
        return found.Words();
    }

    /// <summary>Whether another node could take an additional replica of a slice if one were needed.</summary>
    public bool HasTaker(ModelView model, int slice)
    {
        _counter.Tally(model, slice);
        var asked = new Answers();
        for (var node = 0; node < _nodes.Count; node++)
            if (!_nodes.IsHolding(node) && !asked.Note(_nodes, node, model.Entry, model.Entry.SliceBytes(slice)))
                return true;
        return false;
    }

    /// <summary>Counts the reasons why nodes cannot take a slice.</summary>
    private sealed class Answers
    {
        private readonly SortedDictionary<string, int> _declined = new(StringComparer.Ordinal);
        private int _asked, _away, _closed, _sameDomain, _lendNothing, _full;

        /// <summary>Records why a node cannot take the slice. Returns false if it can.</summary>
        public bool Note(NodeIndex nodes, int node, Entry model, long bytes)
        {
            _asked++;
            if (nodes.AbsentMs[node] > 0) _away++;
            else if (nodes.Room[node] < 0) _closed++;
            else if (nodes.Consent.Against(node, model) is { } rule) Decline(rule.WordsWithReason());
            else if (nodes.OccupiedClash(node, out _) >= 0) _sameDomain++;
            else if (nodes.Nodes[node].DonatedBytes == 0) _lendNothing++;
            else if (nodes.Room[node] < bytes) _full++;
            else return false;
            return true;
        }

        public string Words()
        {
            if (_asked == 0) return "every known node already holds it or is fetching it";
            var parts = new List<string>();
            if (_declined.Count > 0) parts.Add(Declined());
            Add(parts, _full, "is full", "are full");
            Add(parts, _lendNothing, "donates no space", "donate no space");
            Add(parts, _sameDomain, "shares an operator, site or subnet with a copy",
                "share an operator, site or subnet with a copy");
            Add(parts, _closed, "accepts no new parts", "accept no new parts");
            Add(parts, _away, "is offline", "are offline");
            return $"of {Plural.Format(_asked, "other node", "other nodes")}, {string.Join(", ", parts)}";
        }

        private void Decline(string words) => _declined[words] = _declined.GetValueOrDefault(words) + 1;

        private string Declined()
        {
            var all = _declined.Values.Sum();
            var most = _declined.OrderByDescending(d => d.Value).ThenBy(d => d.Key, StringComparer.Ordinal).ToList();
            var reasons = most.Take(MaxReasons).Select(d => $"{d.Value} by {d.Key}").ToList();
            var rest = most.Skip(MaxReasons).Sum(d => d.Value);
            if (rest > 0) reasons.Add($"{rest} by other rules");
            return $"{all} {(all == 1 ? "declines" : "decline")} it ({string.Join("; ", reasons)})";
        }

        private static void Add(List<string> parts, int count, string one, string many)
        {
            if (count > 0) parts.Add($"{count} {(count == 1 ? one : many)}");
        }
    }
}
