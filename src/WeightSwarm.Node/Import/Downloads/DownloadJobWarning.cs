namespace WeightSwarm.Node.Import.Downloads;

/// <summary>A warning for the node's owner about a download job.</summary>
/// <param name="Number">The job's number.</param>
/// <param name="Model">The model being added.</param>
/// <param name="Text">A sentence without a final full stop.</param>
internal sealed record DownloadJobWarning(int Number, string Model, string Text);
