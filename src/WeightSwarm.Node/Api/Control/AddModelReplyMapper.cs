using WeightSwarm.Core.Replication.Planning.Forecasts;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

internal static class AddModelReplyMapper
{
    public static AddResult Map(SwarmCore core, AddModelResult outcome, IEnumerable<string> fetching, Instant now)
    {
        var entry = outcome.Entry;
        var others = ModelSourcePeerFinder.GetCompleteHolders(core, entry.ModelId).Count;
        var result = new AddResult
        {
            Model = ModelReplyMapper.Map(core, entry),
            Existing = outcome.Existing,
            Held = outcome.AlreadyHeld,
            Proposed = outcome.Proposed,
            Holders = (uint)others + 1,
            SpaceNeededBytes = core.View is { } view ? (ulong)SpaceShortfall.Compute(view, now, entry.ModelId) : 0,
            Facts = outcome.Facts is { } read
                ? ModelMetadataReplyMapper.Map(read) : ModelMetadataReplyMapper.Map(entry, outcome.Paths),
        };
        result.Notes.AddRange(outcome.Notes);
        var related = (outcome.Facts?.Facts ?? entry.Facts)?.Related;
        result.Needed.AddRange(new ModelDependencyMapper(core, fetching, now, related).Map(related));
        return result;
    }
}
