namespace WeightSwarm.Node.Import.Downloads;

/// <summary>A warning for the owner about a download job. The text is a sentence without a full stop.</summary>
internal sealed record DownloadJobWarning(int Number, string Model, string Text);
