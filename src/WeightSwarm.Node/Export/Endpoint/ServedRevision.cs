namespace WeightSwarm.Node.Export.Endpoint;

/// <summary>A revision with all its files.</summary>
/// <param name="Named">Which.</param>
/// <param name="Files">By path, in the order of their bytes.</param>
/// <param name="IsWhole">Nothing that belongs to it could not be had.</param>
internal sealed record ServedRevision(
    CataloguedRevision Named, IReadOnlyDictionary<string, ServedFile> Files, bool IsWhole)
{
    /// <summary>The file at a path.</summary>
    /// <exception cref="LoadRefusal">There is none.</exception>
    public ServedFile At(string path) =>
        Files.GetValueOrDefault(path) ?? throw LoadRefusal.NoFile(path, Named.Commit);
}
