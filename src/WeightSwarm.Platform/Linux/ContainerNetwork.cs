namespace WeightSwarm.Platform.Linux;

/// <summary>Tells whether the container shares its host's network or is behind a bridge of its own.</summary>
public static class ContainerNetwork
{
    /// <summary>Whether this is the container image, and its addresses are the host's.</summary>
    public static bool IsHost => ContainerEnvironment.IsCurrent
        && (Directory.Exists("/sys/class/net/docker0")
            || LocalNetworkInterface.ReadAll().Any(link => link.HasGateway && !IsOneOfPair(link)));

    /// <summary>Whether a caller has the bridge's address, as do all callers that docker-proxy forwards.</summary>
    public static bool IsProxy(IPAddress caller) => ContainerEnvironment.IsCurrent
        && LocalNetworkInterface.ReadAll().Any(link => link.Gateways.Contains(caller)) && !IsHost;

    // One end of a veth pair has the other end's index here.
    private static bool IsOneOfPair(LocalNetworkInterface link) =>
        BoundedFileReader.ReadKernelFile($"/sys/class/net/{link.Name}/iflink").Trim() != $"{link.Index}";
}
