using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Simulation.Churn;

/// <summary>The incident or conditions of a run, on top of ordinary churn.</summary>
internal enum ChurnScenario
{
    /// <summary>Ordinary churn only.</summary>
    Steady,
    /// <summary>Nodes live a third as long, and fewer of them are always on.</summary>
    Harsh,
    /// <summary>Two in five are offline for 48 hours, and all of them return.</summary>
    Outage,
    /// <summary>Three in ten leave permanently at the same moment and are not replaced.</summary>
    Lose30,
}

/// <summary>The size of a run and the uptime patterns of its nodes.</summary>
internal sealed record ChurnSettings
{
    public const long Second = 1_000, Minute = 60 * Second, Hour = 60 * Minute, Day = 24 * Hour;
    public const long SliceBytes = 1L << 30;

    public ChurnScenario Scenario { get; init; } = ChurnScenario.Steady;
    public int Nodes { get; init; } = 2_000;
    public int Slices { get; init; } = 20_000;
    public int Days { get; init; } = 365;
    /// <summary>
    /// Whether models have 4 to 700 slices, and donations are log-normal with a median of 500 GiB. If not, they have
    /// <see cref="SlicesPerModel"/> and <see cref="DonatedBytes"/>.
    /// </summary>
    public bool IsMixed { get; init; }
    public int SlicesPerModel { get; init; } = 20;
    public ReplicationPolicy Policy { get; init; } = new(5, TimingProfile.Real, FailureDomainRule.Node, SliceBytes);
    /// <summary>Donation of every node; the same for all, so that their weights are equal.</summary>
    public long DonatedBytes { get; init; } = 200L << 30;
    public long UpBitsPerSecond { get; init; } = 10_000_000;
    /// <summary>Time until other nodes notice that a node is silent: three probes plus gossip.</summary>
    public long NoticeMs { get; init; } = 210 * Second;
    /// <summary>Time after which a fetch without a source is cancelled.</summary>
    public long TimeoutMs { get; init; } = 30 * Minute;

    public int AlwaysOnPercent => Scenario == ChurnScenario.Harsh ? 20 : 40;
    /// <summary>Mean lifetime of both kinds of node, in days; null for the scenario's default.</summary>
    public int? LifeDays { get; init; }
    public long HomeLifeMs => (LifeDays ?? (Scenario == ChurnScenario.Harsh ? 60 : 180)) * Day;
    public long AlwaysOnLifeMs => (LifeDays ?? (Scenario == ChurnScenario.Harsh ? 180 : 540)) * Day;
    public long EndMs => Days * Day;
    /// <summary>When the incident starts: after a third of the run.</summary>
    public long IncidentMs => Days / 3 * Day + 9 * Hour;

    /// <summary>Percentage of nodes that the incident hits at <see cref="IncidentMs"/>.</summary>
    public int HitPercent => Scenario switch { ChurnScenario.Outage => 40, ChurnScenario.Lose30 => 30, _ => 0 };

    /// <summary>Three years of 300 nodes with mixed models and donations, about 60 % full.</summary>
    public static ChurnSettings Mixed { get; } = new() { IsMixed = true, Nodes = 300, Slices = 36_000, Days = 1_095 };

    /// <summary>Draws a node's donation in bytes; at most 20,008 GiB if mixed.</summary>
    public long DrawDonatedBytes(SplitMix64 random)
    {
        if (!IsMixed) return DonatedBytes;
        // The sum of twelve uniform numbers is close to normal, with a variance of one.
        var normal = Enumerable.Range(0, 12).Sum(_ => random.NextBelow(1_000_000)) / 1e6 - 6;
        return (Math.Min(20_000, (long)(500 * Math.Exp(1.2 * normal))) + 8) << 30;
    }

    public static ChurnScenario? ParseScenario(string name) =>
        Enum.TryParse<ChurnScenario>(name, ignoreCase: true, out var scenario) && !char.IsDigit(name[0])
            ? scenario : null;
}
