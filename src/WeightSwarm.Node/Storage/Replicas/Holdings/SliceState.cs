namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>The state of a model slice on this node.</summary>
internal enum SliceState
{
    /// <summary>Neither held nor wanted.</summary>
    Missing,
    /// <summary>Wanted; waiting for or undergoing a scan for data left by an earlier run.</summary>
    Scanning,
    /// <summary>Wanted and requested; some pieces are still missing.</summary>
    Fetching,
    /// <summary>Complete, and being made durable (fsync).</summary>
    Flushing,
    /// <summary>Verified, durable, recorded and advertised.</summary>
    Held,
    /// <summary>Stored, but no longer advertised because it may be corrupt; awaiting re-verification.</summary>
    Suspect,
    /// <summary>Awaiting deletion. The data is still on disk and served on request, but no longer advertised.</summary>
    Trash,
}
