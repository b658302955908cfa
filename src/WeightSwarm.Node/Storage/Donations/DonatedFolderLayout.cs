namespace WeightSwarm.Node.Storage.Donations;

internal enum DonatedFolderLayout
{
    /// <summary>Full-length sparse files, with holes for absent slices.</summary>
    Sparse,
    /// <summary>One file per slice, on a volume without sparse files.</summary>
    SliceFiles,
    /// <summary>
    /// The files have their full length, but the volume does not support sparse files. Storing one slice of a model may
    /// therefore allocate disk space for an entire file.
    /// </summary>
    FullyAllocated,
}
