namespace WeightSwarm.Node.Export.Endpoint;

/// <summary>
/// A model revision and its files, keyed by path in ordinal order. <c>IsWhole</c> is true if the file list of every
/// catalogue entry that makes up the revision was available.
/// </summary>
internal sealed record ServedRevision(
    CataloguedRevision Revision, IReadOnlyDictionary<string, ServedFile> Files, bool IsComplete)
{
    /// <summary>Returns the file at a path.</summary>
    /// <exception cref="EndpointException">There is no such file.</exception>
    public ServedFile GetFile(string path) =>
        Files.GetValueOrDefault(path) ?? throw EndpointException.FileNotFound(path, Revision.Commit);
}
