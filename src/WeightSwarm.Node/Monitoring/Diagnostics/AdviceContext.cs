using WeightSwarm.Core.Swarm;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>The facts about this node that decide which remedies its owner can use.</summary>
public sealed record AdviceContext(bool IsFounder = false, string PortAdvice = "", bool IsCurator = false)
{
    /// <summary>Whether this node may approve members and withdraw models.</summary>
    public bool CanCurate => IsFounder || IsCurator;

    /// <summary>Whether this node is a curator now, with any scope.</summary>
    public static bool Curates(SwarmStatus status, Instant now) =>
        status.Charter is { } charter && charter.FindCurator(status.Self) is { } curator
        && charter.IsCurator(status.Self, curator.Scope, now.UnixMs);
}
