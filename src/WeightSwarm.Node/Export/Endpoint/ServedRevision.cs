namespace WeightSwarm.Node.Export.Endpoint;

/// <summary>
/// A revision and its files, keyed by path in ordinal order. <c>IsWhole</c> means that the file lists of all its
/// entries were available.
/// </summary>
internal sealed record ServedRevision(
    CataloguedRevision Named, IReadOnlyDictionary<string, ServedFile> Files, bool IsWhole)
{
    /// <summary>Returns the file at a path.</summary>
    /// <exception cref="LoadRefusal">There is no such file.</exception>
    public ServedFile At(string path) =>
        Files.GetValueOrDefault(path) ?? throw LoadRefusal.NoFile(path, Named.Commit);
}
