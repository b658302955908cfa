using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Holdings;

namespace WeightSwarm.Simulation.Trims;

/// <summary>A holder of the slice in a trial, including state that the other holders cannot see.</summary>
internal sealed class TrimHolder
{
    public required int Number { get; init; }
    public required PeerReplica Public { get; init; }
    public required ReleaseProcedure Rule { get; init; }
    public required ReleaseReason Reason { get; init; }
    public required bool Alive { get; init; }
    /// <summary>The holder's side of a partition.</summary>
    public required int Side { get; init; }
    public required long ClockMs { get; init; }
    public required ReleaseAttempt Release { get; set; }
    public bool Holds { get; set; } = true;
    public long GoneAtMs { get; set; } = long.MaxValue;
    /// <summary>The latest intent: publication time, ticket and withdrawal time.</summary>
    public (long AtMs, ReleaseTicket Ticket, long WithdrawnMs)? Intent { get; set; }

    public bool Pending => Holds && Release.IsPending;

    public Instant GetInstant(long nowMs) => new(nowMs + 1_000_000, 1_800_000_000_000 + nowMs + ClockMs);
}
