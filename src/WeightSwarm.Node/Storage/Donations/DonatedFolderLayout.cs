namespace WeightSwarm.Node.Storage.Donations;

internal enum DonatedFolderLayout
{
    /// <summary>Full-length sparse files, with holes for absent slices.</summary>
    Sparse,
    /// <summary>One file per slice, on a volume without sparse files.</summary>
    SliceFiles,
    /// <summary>Full-length files on a volume without sparse files: one slice may allocate an entire file.</summary>
    FullyAllocated,
}
