namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>Where a slice of a model stands on this node: always exactly one of these.</summary>
internal enum SliceState
{
    /// <summary>Nothing of it is vouched for, and nothing is asked for.</summary>
    Missing,
    /// <summary>Wanted. What an earlier run may have left of it is being read from the disk, or waits for
    /// that.</summary>
    Reading,
    /// <summary>Wanted, and asked for: not all of its pieces are here.</summary>
    Fetching,
    /// <summary>All of its pieces are here, and are being brought to disk for good (fsync).</summary>
    Securing,
    /// <summary>Verified, on disk for good, recorded and advertised.</summary>
    Held,
    /// <summary>It was held, and something of it is not right: it is withdrawn, and to be read from the disk.</summary>
    Doubted,
    /// <summary>Given up. Its bytes still lie where they lay; they are served, and not advertised as held.</summary>
    Trash,
}
