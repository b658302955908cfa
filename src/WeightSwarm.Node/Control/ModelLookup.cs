using System.Collections.Immutable;
using WeightSwarm.Core.Models;
using WeightSwarm.Core.Names;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Core.Views;
using WeightSwarm.Node.Gossip;
using WeightSwarm.Node.Runtime;

namespace WeightSwarm.Node.Control;

/// <summary>Finds the model that a command names.</summary>
internal static class ModelLookup
{
    /// <summary>The catalogued models that are known; none before the network's charter is.</summary>
    public static ImmutableArray<ModelView> Models(SwarmCore core) => core.View?.Models ?? [];

    /// <summary>The one model that is meant; see <see cref="ModelSearch"/>.</summary>
    public static ModelView Find(SwarmCore? core, string name)
    {
        var known = Known(core);
        var entries = known.Select(m => m.Entry).ToList();
        var found = ModelSearch.Find(name, entries);
        if (found.Length == 1) return known.First(m => m.Entry.ModelId == found[0].ModelId);
        if (found.IsEmpty)
            throw new ControlException(
                ControlExit.NotFound, "no-such-model",
                $"no model '{name}' is catalogued here; {Nearness.Question(ModelSearch.Near(name, entries))}"
                    + "`weightswarm ls` lists them");
        var candidates = string.Join(", ", ModelSearch.Apart(found));
        throw new ControlException(
            ControlExit.Usage, "ambiguous", $"'{name}' may mean {candidates}; name one of these");
    }

    /// <summary>Every catalogued model, from a node that can know.</summary>
    public static ImmutableArray<ModelView> Known(SwarmCore? core)
    {
        if (core is null) throw NetworkService.NoNetwork();
        if (core.Charter is not null) return Models(core);
        throw new ControlException(
            ControlExit.Incomplete, "no-charter",
            "this node has not heard its network's rules yet, so it knows no models: see `weightswarm peers`, and " +
            "try again once it has met another node");
    }
}
