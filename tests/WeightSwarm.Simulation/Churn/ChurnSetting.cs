using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Simulation.Churn;

/// <summary>The incident or conditions of a run, on top of ordinary churn.</summary>
internal enum ChurnStory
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
internal sealed record ChurnSetting
{
    public const long Second = 1_000, Minute = 60 * Second, Hour = 60 * Minute, Day = 24 * Hour;
    public const long SliceBytes = 1L << 30;

    public ChurnStory Story { get; init; } = ChurnStory.Steady;
    public int Nodes { get; init; } = 2_000;
    public int Slices { get; init; } = 20_000;
    public int Days { get; init; } = 365;
    /// <summary>Slices per model. Eight consecutive slices are placed together.</summary>
    public int SlicesPerModel { get; init; } = 20;
    public Policy Policy { get; init; } = new(5, Timings.Real, DomainRule.Node, SliceBytes);
    /// <summary>Donation of every node; the same for all, so that their weights are equal.</summary>
    public long DonatedBytes { get; init; } = 200L << 30;
    public long UpBitsPerSecond { get; init; } = 10_000_000;
    /// <summary>Time until other nodes notice that a node is silent: three probes plus gossip.</summary>
    public long NoticeMs { get; init; } = 210 * Second;
    /// <summary>Time after which a fetch without a source is cancelled.</summary>
    public long TimeoutMs { get; init; } = 30 * Minute;

    public int AlwaysOnPercent => Story == ChurnStory.Harsh ? 20 : 40;
    /// <summary>Mean lifetime of both kinds of node, in days; null for the scenario's default.</summary>
    public int? LifeDays { get; init; }
    public long HomeLifeMs => (LifeDays ?? (Story == ChurnStory.Harsh ? 60 : 180)) * Day;
    public long AlwaysOnLifeMs => (LifeDays ?? (Story == ChurnStory.Harsh ? 180 : 540)) * Day;
    public long EndMs => Days * Day;
    /// <summary>When the incident starts: after a third of the run.</summary>
    public long StoryMs => Days / 3 * Day + 9 * Hour;

    /// <summary>Percentage of nodes that the incident hits at <see cref="StoryMs"/>.</summary>
    public int HitPercent => Story switch { ChurnStory.Outage => 40, ChurnStory.Lose30 => 30, _ => 0 };

    public static ChurnStory? StoryNamed(string name) =>
        Enum.TryParse<ChurnStory>(name, ignoreCase: true, out var story) && !char.IsDigit(name[0]) ? story : null;
}
