namespace WeightSwarm.Import.Downloads.Jobs;

/// <summary>The requested files of a commit that no node of any network supplies.</summary>
/// <param name="Paths">The first of the files, or of their folders.</param>
/// <param name="CanLoad">Whether the model can load without them: yes, no or unknown.</param>
/// <param name="Note">Tells the user both.</param>
public sealed record CommitShortfall(ImmutableArray<string> Paths, string CanLoad, string Note);
