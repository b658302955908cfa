using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Tests.Node.State.Store;

internal static class ScrubStateStoreExtensions
{
    /// <summary>Lists every verified slice with the time it was last scrubbed.</summary>
    public static IReadOnlyList<SliceScrubTime> ListReadTimes(this ScrubStateStore scrubs)
    {
        List<SliceScrubTime> reads = [];
        scrubs.VisitReadTimes(model: null, reads.Add);
        return reads;
    }
}
