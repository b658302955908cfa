namespace WeightSwarm.Node.Export.Endpoint;

/// <summary>
/// A revision and its files, keyed by path in ordinal order. <c>IsWhole</c> means that the file lists of all its
/// entries were available.
/// </summary>
internal sealed record ServedRevision(
    CataloguedRevision Revision, IReadOnlyDictionary<string, ServedFile> Files, bool IsComplete)
{
    /// <summary>Returns the file at a path.</summary>
    /// <exception cref="EndpointException">There is no such file.</exception>
    public ServedFile GetFile(string path) =>
        Files.GetValueOrDefault(path) ?? throw EndpointException.FileNotFound(path, Revision.Commit);
}
