using WeightSwarm.Node.Networking.Torrents;

namespace WeightSwarm.Node.Networking.Pausing;

/// <summary>Pauses work once the monthly traffic cap is reached, until the month ends or the cap is raised.</summary>
public sealed class MonthlyCapPauseCondition(MonthlyTrafficCounter traffic) : IPauseCondition
{
    /// <summary>The name of this reason for a pause, as scripts see it.</summary>
    public const string Name = "monthly-cap";

    /// <inheritdoc/>
    public PauseReason? Check()
    {
        if (traffic.GetUsage() is not { IsCapReached: true } usage) return null;
        // Based on the total, which may be far above a cap that was just lowered.
        var higher = ByteSize.FormatCompact(2m * usage.Bytes).Replace(" ", "", StringComparison.Ordinal);
        return new PauseReason(
            Name,
            $"until {usage.ResetsAt.ToString("d MMMM", CultureInfo.InvariantCulture)}, because the monthly traffic " +
            $"cap of {ByteSize.FormatCompact(usage.CapBytes)} is reached",
            $"raise the cap with `weightswarm limits set --monthly {higher}` to continue now",
            usage.ResetsAt.ToUnixTimeMilliseconds());
    }
}
