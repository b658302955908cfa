namespace WeightSwarm.IntegrationTests.Support;

/// <summary>
/// A temporary folder, deleted on disposal. Its path is short, because socket paths are limited to 107 bytes.
/// </summary>
internal sealed class WorkFolder : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory("wsw-").FullName;

    /// <summary>Returns a path inside the folder, which need not exist.</summary>
    public string At(params string[] names) => System.IO.Path.Combine([Path, .. names]);

    public void Dispose() => Directory.Delete(Path, recursive: true);
}
