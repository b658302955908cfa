using Microsoft.Extensions.Logging;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Hosting;

/// <summary>
/// Keeps a backup of the database in case it is damaged. Refreshes it soon after each change that exists only on this
/// machine, and every few hours. Also clears the notice of a past recovery once it has been shown long enough.
/// </summary>
internal sealed partial class StoreUpkeep(
    NodeStore store, SwarmInbox inbox, Clock clock, HostFailure failure, ILogger<StoreUpkeep> log)
    : BackgroundLoop(failure)
{
    // Limits backups of a large database to about a twentieth of the time.
    private const int RestFactor = 20;

    private static readonly TimeSpan Longest = TimeSpan.FromHours(6);
    private static readonly TimeSpan Settle = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan QuickEnough = TimeSpan.FromSeconds(1);

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        var took = TimeSpan.Zero;
        if (store.Rescue is { } rescue) LogRescued(rescue.Aside, rescue.Detail);
        try
        {
            while (true)
            {
                var last = clock.Time.GetTimestamp();
                while (!await store.OwnersChangeAsync(await UntilForgottenAsync(stopping), stopping))
                    if (clock.Time.GetElapsedTime(last) >= Longest)
                        break;
                await Task.Delay(Settle + RestFactor * took, clock.Time, stopping);
                took = Copy(stopping);
            }
        }
        finally
        {
            // Back up last-second changes too, unless that would delay the shutdown noticeably.
            if (took < QuickEnough && await store.OwnersChangeAsync(TimeSpan.Zero, CancellationToken.None))
                Copy(CancellationToken.None);
        }
    }

    /// <summary>Clears an expired recovery notice, and returns the maximum time to sleep.</summary>
    private async Task<TimeSpan> UntilForgottenAsync(CancellationToken stopping)
    {
        if (store.Rescue is not { } rescue) return Longest;
        var pace = await inbox.AskAsync(core => core?.Charter?.Policy.Pace, stopping) ?? Pace.Real;
        var left = TimeSpan.FromMilliseconds(rescue.AtMs + pace.TrashMs - clock.Now.UnixMs);
        if (left > TimeSpan.Zero) return left < Longest ? left : Longest;
        store.EndRescue();
        return Longest;
    }

    private TimeSpan Copy(CancellationToken stopping)
    {
        var started = clock.Time.GetTimestamp();
        try
        {
            store.SaveCopy(stopping);
        }
        catch (StoreException e) when (e is not StoreCorruptException)
        {
            LogNotCopied(e.Message);
        }
        return clock.Time.GetElapsedTime(started);
    }

    [LoggerMessage(2102, LogLevel.Warning, "The database was damaged and has been moved to {Aside}: {Detail}")]
    private partial void LogRescued(string aside, string detail);

    [LoggerMessage(2100, LogLevel.Warning, "Could not back up the database; keeping the previous backup: {Problem}")]
    private partial void LogNotCopied(string problem);
}
