namespace WeightSwarm.Node.Storage.Donations;

/// <summary>How the files of models lie in a donation.</summary>
internal enum FileForm
{
    /// <summary>Whole, with holes for the slices that are not here.</summary>
    Whole,
    /// <summary>One file for each slice, on a volume that keeps no holes.</summary>
    Cut,
    /// <summary>Whole, on a volume that keeps no holes: one more slice may take as much as a whole file.</summary>
    Swollen,
}
