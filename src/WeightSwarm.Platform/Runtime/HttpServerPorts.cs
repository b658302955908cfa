namespace WeightSwarm.Platform.Runtime;

/// <summary>Exposes the ports of the HTTP servers without a dependency on the servers themselves.</summary>
public sealed class HttpServerPorts
{
    /// <summary>The TCP port on 127.0.0.1; 0 until the server is listening.</summary>
    public int Loopback { get; set; }

    /// <summary>The TCP port that serves models to the LAN; 0 unless it is listening.</summary>
    public int Lan { get; set; }

    /// <summary>The address of the remote dashboard; null unless it is listening.</summary>
    public IPEndPoint? Dashboard { get; set; }
}
