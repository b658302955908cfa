namespace WeightSwarm.Node.Import.Downloads;

/// <summary>What the owner ought to know of a job.</summary>
/// <param name="Number">Of the job.</param>
/// <param name="Model">What was to be added.</param>
/// <param name="Text">A sentence without its full stop.</param>
internal sealed record JobWarning(int Number, string Model, string Text);
