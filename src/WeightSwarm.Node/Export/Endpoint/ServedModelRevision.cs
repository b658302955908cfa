namespace WeightSwarm.Node.Export.Endpoint;

/// <summary>
/// A model revision and its files, keyed by path in ordinal order. <c>IsWhole</c> is true if the file list of every
/// catalogue entry that makes up the revision was available.
/// </summary>
internal sealed record ServedModelRevision(
    CataloguedRevision Revision, IReadOnlyDictionary<string, ServedModelFile> Files, bool IsComplete)
{
    /// <summary>Returns the file at a path, or throws <see cref="ModelEndpointException"/> if there is none.</summary>
    public ServedModelFile GetFile(string path) =>
        Files.GetValueOrDefault(path) ?? throw ModelEndpointException.FileNotFound(path, Revision.Commit);
}
