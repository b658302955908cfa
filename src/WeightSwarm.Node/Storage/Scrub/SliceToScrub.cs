using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Scrub;

/// <summary>
/// A model slice on disk, as input to the scrub schedule. <c>VerifiedMs</c> is when it was fetched or added.
/// <c>ReadMs</c> is when it was last scrubbed: null if never, or 0 to mark it urgent. Times are Unix milliseconds.
/// </summary>
internal sealed record SliceToScrub(LocalModelKey Key, int Slice, long Bytes, long VerifiedMs, long? ReadMs)
{
    /// <summary>When the whole slice was last known to be intact, in Unix milliseconds.</summary>
    public long LastMs => ReadMs is > 0 ? Math.Max(ReadMs.Value, VerifiedMs) : VerifiedMs;
}
