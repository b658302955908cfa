namespace WeightSwarm.Tests.Node.State.Store;

/// <summary>A temporary folder that is deleted on disposal.</summary>
internal sealed class TempFolder : IDisposable
{
    internal string Root { get; } = Directory.CreateTempSubdirectory("weightswarm-test-").FullName;

    internal string At(params string[] names) => Path.Combine([Root, .. names]);

    public void Dispose() => Directory.Delete(Root, recursive: true);
}
