using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Scrub;

/// <summary>A slice on disk, as input to the scrub schedule.</summary>
/// <param name="Key">The model and its folder.</param>
/// <param name="Slice">The slice index.</param>
/// <param name="Bytes">Its size.</param>
/// <param name="VerifiedMs">When it was fetched or added, and so first verified, in Unix milliseconds.</param>
/// <param name="ReadMs">When it was last scrubbed, in Unix milliseconds; 0 to scrub it first; null if never.</param>
internal sealed record SliceToScrub(LocalModelKey Key, int Slice, long Bytes, long VerifiedMs, long? ReadMs)
{
    /// <summary>When the whole slice was last known to be intact, in Unix milliseconds.</summary>
    public long LastMs => ReadMs is > 0 ? Math.Max(ReadMs.Value, VerifiedMs) : VerifiedMs;
}
