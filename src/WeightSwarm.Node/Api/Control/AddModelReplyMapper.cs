using WeightSwarm.Core.Replication.Planning.Forecasts;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

internal static class AddModelReplyMapper
{
    public static async Task<AddResult> MapAsync(
        SwarmHandle swarm, AddModelResult outcome, IEnumerable<string> fetching, Instant now,
        CancellationToken cancellation)
    {
        var (result, view) = await swarm.QueryNetworkAsync(
            core => (Map(core, outcome, fetching, now), core.View), cancellation);
        if (view is not null)
            result.SpaceNeededBytes = (ulong)SpaceShortfallCalculator.Compute(view, now, outcome.Entry.ModelId);
        return result;
    }

    private static AddResult Map(SwarmCore core, AddModelResult outcome, IEnumerable<string> fetching, Instant now)
    {
        var entry = outcome.Entry;
        var others = ModelSourceFinder.GetCompleteHolders(core.Snapshot, entry.ModelId).Count;
        var related = (outcome.Inspection?.WeightMetadata ?? entry.WeightMetadata)?.Related;
        return new AddResult
        {
            Model = ModelReplyMapper.Map(core, entry),
            Existing = outcome.Existing,
            Held = outcome.AlreadyHeld,
            Proposed = outcome.Proposed,
            Holders = (uint)others + 1,
            Facts = outcome.Inspection is { } read
                ? ModelMetadataReplyMapper.Map(read) : ModelMetadataReplyMapper.Map(entry, outcome.Paths),
            Notes = { outcome.Notes },
            Needed = { new ModelDependencyMapper(core, fetching, now, related).Map(related) },
        };
    }
}
