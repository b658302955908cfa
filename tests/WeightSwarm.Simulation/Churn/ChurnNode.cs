using System.Buffers.Binary;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Simulation.Churn;

/// <summary>A simulated machine: its true state, and how other nodes see it.</summary>
internal sealed class ChurnNode
{
    public ChurnNode(int number, ulong seed, UptimePattern uptime, long donatedBytes)
    {
        (Number, Uptime, DonatedBytes, FreeBytes) = (number, uptime, donatedBytes, donatedBytes);
        Span<byte> name = stackalloc byte[12];
        BinaryPrimitives.WriteUInt64BigEndian(name, seed);
        BinaryPrimitives.WriteInt32BigEndian(name[8..], number);
        Id = new NodeId(Hash256.Compute(name));
        Digest = RendezvousHashing.ComputeNodeDigest(Id);
        PassPhaseMs = (long)(Digest % (ulong)ChurnSettings.Minute);
    }

    public int Number { get; }
    public NodeId Id { get; }
    public ulong Digest { get; }
    public UptimePattern Uptime { get; }
    public long DonatedBytes { get; }

    /// <summary>Whether the machine is running.</summary>
    public bool On { get; set; }
    /// <summary>Whether its uptime pattern has it running, regardless of the incident.</summary>
    public bool WouldBeOn { get; set; }
    public bool Dead { get; set; }
    /// <summary>Whether the incident keeps it offline.</summary>
    public bool IsKeptOff { get; set; }
    public long OnSinceMs { get; set; }
    public long OffSinceMs { get; set; }
    /// <summary>Incremented whenever the node goes offline or returns, which invalidates earlier timers.</summary>
    public int Generation { get; set; }
    /// <summary>
    /// Presence as seen by other nodes; <see cref="NodeOnlineStatus.Lost"/> once its lease has expired.
    /// </summary>
    public NodeOnlineStatus ObservedPresence { get; set; } = NodeOnlineStatus.Lost;
    /// <summary>Whether it is part of a correlated failure: no longer online, but still recent.</summary>
    public bool IsInCorrelatedFailure { get; set; }
    public bool IsForgotten { get; set; } = true;

    /// <summary>Free space, less the slices being fetched.</summary>
    public long FreeBytes { get; set; }
    /// <summary>Free space reported with its last lease.</summary>
    public long ReportedFreeBytes { get; set; }
    /// <summary>The slices on its disk.</summary>
    public List<int> Held { get; } = [];
    public List<Transfer> Fetching { get; } = [];
    public int Uploads { get; set; }

    /// <summary>Offset within each minute at which its planner runs.</summary>
    public long PassPhaseMs { get; }
    public long NextPassMs { get; set; } = long.MaxValue;
    public long LastPassMs { get; set; } = long.MinValue / 2;
    /// <summary>Open deficits for which it ranks near the front, with the time to re-evaluate each.</summary>
    public Dictionary<int, long> NearDeficits { get; } = [];
    /// <summary>Whether it has reached its claim limit, except for last replicas.</summary>
    public bool IsBusy { get; set; }
    /// <summary>Whether it has reached the claim limit for last replicas too.</summary>
    public bool IsFull { get; set; }

    /// <summary>Free space as published in its node record.</summary>
    public long PublishedFreeBytes => AdvertisedDiskSizeRounder.Quantise(Math.Max(0, FreeBytes));

    public bool IsPresent => ObservedPresence == NodeOnlineStatus.Present;

    /// <summary>A home computer is taken to report a usual absence of a day, and a server none.</summary>
    public long UsualAbsenceMs => Uptime.IsAlwaysOn ? 0 : ChurnSettings.Day;

    public bool IsSleeping =>
        ObservedPresence == NodeOnlineStatus.Recent && UsualAbsenceMs > 0 && !IsInCorrelatedFailure;
}

/// <summary>A slice being fetched by a node.</summary>
internal sealed class Transfer
{
    public required int Slice { get; init; }
    public required int Fetcher { get; init; }
    public ulong Score { get; init; }
    /// <summary>Since when the replica has been needed at this urgency and could be fetched.</summary>
    public long WantedSinceMs { get; init; }
    public RepairUrgency Urgency { get; init; }
    public int Source { get; set; } = -1;
    public int Percent { get; set; }
    public long ProgressAtMs { get; set; }
    public bool Ended { get; set; }
}

/// <summary>A slice's replicas, both as the nodes count them and as they really exist.</summary>
internal sealed class ChurnSlice(ChurnModel model)
{
    public ChurnModel Model => model;
    /// <summary>The slice's deficit under <see cref="GroupPolicy"/>, or null.</summary>
    public OpenDeficit? Open { get; set; }
    /// <summary>Nodes with an unexpired holding.</summary>
    public List<int> Holders { get; } = [];
    public List<Transfer> Claims { get; } = [];
    public int Durable { get; set; }
    public int Recent { get; set; }
    public int Online { get; set; }
    /// <summary>Number of recent holders that are part of a correlated failure.</summary>
    public int InCorrelatedFailure { get; set; }
    /// <summary>Number of holders that are not suspected of being offline.</summary>
    public int Present { get; set; }
    /// <summary>Number of replicas on machines that are really running.</summary>
    public int ReallyOn { get; set; }
    /// <summary>Number of replicas that still exist.</summary>
    public int Alive { get; set; }
    public long AliveSinceMs { get; set; }
    public long UnreachableSinceMs { get; set; } = -1;
    public bool IsLost { get; set; }
}
