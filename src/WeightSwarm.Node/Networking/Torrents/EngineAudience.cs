namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>The peers that a temporary engine may contact.</summary>
public sealed class EngineAudience
{
    private EngineAudience()
    {
    }

    /// <summary>This network's nodes. Outsiders are refused if the daemon's own engine refuses them.</summary>
    public static EngineAudience Members { get; } = new() { IsMembers = true };

    /// <summary>Only the seeders that the caller dials, without the DHT or local discovery.</summary>
    public static EngineAudience NamedSeeders { get; } = new() { FindsPeers = false };

    /// <summary>Any peer, including those on the LAN.</summary>
    public static EngineAudience Anyone { get; } = new();

    internal bool IsMembers { get; private init; }

    internal bool FindsPeers { get; private init; } = true;

    internal bool AvoidsLocalRanges { get; private init; }

    internal IReadOnlyList<IPEndPoint> Trusted { get; private init; } = [];

    /// <summary>Any peer at a public address, so that strangers cannot direct the engine into the LAN.</summary>
    /// <param name="trusted">The seeders that the user named, whose private ranges are allowed too.</param>
    public static EngineAudience Strangers(IEnumerable<IPEndPoint> trusted) =>
        new() { AvoidsLocalRanges = true, Trusted = [.. trusted] };
}
