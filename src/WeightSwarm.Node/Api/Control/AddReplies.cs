using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Maps the result of an <c>add</c> to its control API reply.</summary>
internal static class AddReplies
{
    /// <param name="core">Provides the catalogue.</param>
    /// <param name="outcome">The result to map.</param>
    /// <param name="fetching">See <see cref="NeededReplies"/>.</param>
    /// <param name="now">The current time.</param>
    public static AddResult Of(SwarmCore core, AddOutcome outcome, IEnumerable<string> fetching, Instant now)
    {
        var entry = outcome.Entry;
        var others = SourcePeers.WholeHolders(core, entry.ModelId).Count;
        var result = new AddResult
        {
            Model = ModelReplies.Of(core, entry),
            Existing = outcome.Existing,
            Held = outcome.Held,
            Proposed = outcome.Proposed,
            Holders = (uint)others + 1,
            Facts = outcome.Facts is { } read ? FactsReplies.Of(read) : FactsReplies.Of(entry, outcome.Paths),
        };
        result.Notes.AddRange(outcome.Notes);
        var related = (outcome.Facts?.Facts ?? entry.Facts)?.Related;
        result.Needed.AddRange(new NeededReplies(core, fetching, now, related).Of(related));
        return result;
    }
}
