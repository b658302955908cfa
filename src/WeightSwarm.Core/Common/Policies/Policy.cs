namespace WeightSwarm.Core.Common.Policies;

/// <summary>The rule that decides whether two copies are independent.</summary>
public enum FailureDomainRule
{
    /// <summary>Counts at most one copy per operator, site and subnet (/24 or /48).</summary>
    Subnet = 0,
    /// <summary>Counts every node's copy as independent. Intended for LANs and loopback.</summary>
    Node = 1,
}

/// <summary>
/// The rules that apply to every node of a network, including the target number of copies of each model slice (1 to 64)
/// and the target slice size (1 MiB to 1 TiB).
/// </summary>
public sealed record Policy(int Copies, TimingProfile Timings, FailureDomainRule Domains, long SliceBytes)
{
    /// <summary>Whether the network's torrents stay off the public DHT, peer exchange and local discovery.</summary>
    public bool IsPrivate { get; init; }

    /// <summary>Whether a node with no free space may delete replicas to store a model that has fewer copies.</summary>
    public bool MakesRoom { get; init; }

    /// <summary>Default rules: five copies, production timings, one copy per subnet, 1 GiB model slices.</summary>
    public static Policy Default { get; } = new(5, TimingProfile.Real, FailureDomainRule.Subnet, 1L << 30);
}
