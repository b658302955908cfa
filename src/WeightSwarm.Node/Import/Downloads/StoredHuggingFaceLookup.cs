namespace WeightSwarm.Node.Import.Downloads;

/// <summary>The saved arguments of an <c>add</c> whose metadata lookup is delayed by the server's rate limit.</summary>
/// <param name="Model">The name or URL as the user wrote it.</param>
/// <param name="Revision">The value of <c>--revision</c>; may be empty.</param>
/// <param name="Files">Patterns of the files to download; empty for all files.</param>
internal sealed record StoredHuggingFaceLookup(string Model, string Revision, IReadOnlyList<string> Files)
{
    public bool IsSame(StoredHuggingFaceLookup? other) =>
        other is not null && Model == other.Model && Revision == other.Revision && Files.SequenceEqual(other.Files);
}
