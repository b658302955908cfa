namespace WeightSwarm.Node.Storage.Donations;

/// <summary>The on-disk layout of model files in a donation.</summary>
internal enum FileForm
{
    /// <summary>Full-length sparse files, with holes for absent slices.</summary>
    Whole,
    /// <summary>One file per slice, on a volume without sparse files.</summary>
    Cut,
    /// <summary>Full-length files on a volume without sparse files: one slice may allocate an entire file.</summary>
    Swollen,
}
