using WeightSwarm.Node.State.Settings;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>A configuration that the daemon did not take over when it last read it.</summary>
public sealed class SettingTroubles(LiveSettings settings) : ITroubleSource
{
    /// <summary>What is wrong with a configuration, in one trouble; none where nothing is.</summary>
    /// <param name="faults">All of them.</param>
    /// <param name="outcome">What comes of it, after "so".</param>
    public static IEnumerable<Trouble> Of(IReadOnlyList<SettingFault> faults, string outcome)
    {
        if (faults.Count == 0) yield break;
        var more = faults.Count == 1 ? "" : FormattableString.Invariant($", and {faults.Count - 1} more");
        yield return new Trouble(
            TroubleKinds.ConfigurationRefused, "", $"The configuration has errors, so {outcome}: {faults[0]}{more}",
            "All of them: `weightswarm config check`");
    }

    /// <inheritdoc/>
    Task<IEnumerable<Trouble>> ITroubleSource.LookAsync(CancellationToken cancellation) =>
        Task.FromResult(Of(settings.Refused, "the daemon runs on with what held before"));
}
