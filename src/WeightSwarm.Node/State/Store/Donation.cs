namespace WeightSwarm.Node.State.Store;

/// <summary>A folder on a volume that its owner lends to the network. Immutable.</summary>
/// <param name="Id">Also in the folder's marker file, which ties the folder to this node.</param>
/// <param name="Path">Absolute, links resolved.</param>
/// <param name="QuotaBytes">At most so many bytes, counted by blocks, lie in it.</param>
/// <param name="ReserveBytes">So many bytes of the volume stay free for its owner.</param>
/// <param name="CreatedMs">Unix milliseconds.</param>
/// <param name="Returning">It is being given back: nothing new, and what is there is handed over.</param>
/// <param name="Drain">Its disk is not trusted any more; null while it is.</param>
internal sealed record Donation(
    Guid Id, string Path, long QuotaBytes, long ReserveBytes, long CreatedMs, bool Returning, Drain? Drain = null)
{
    /// <summary>
    /// The <see cref="DeadlineClock"/> time after which the excess goes without copies elsewhere; null: never.
    /// </summary>
    public long? DeadlineMs { get; init; }
}

/// <summary>A donation whose disk failed: nothing new, and what is there is handed over.</summary>
/// <param name="SinceMs">Unix milliseconds.</param>
/// <param name="Reason">What the disk did, in words.</param>
internal sealed record Drain(long SinceMs, string Reason);
