namespace WeightSwarm.Node.Platform.Runtime;

/// <summary>Exposes the port of the local HTTP server on 127.0.0.1 without a dependency on the server itself.</summary>
internal sealed class LocalHttpPort
{
    /// <summary>The TCP port; 0 until the server is listening.</summary>
    public int Number { get; set; }
}
