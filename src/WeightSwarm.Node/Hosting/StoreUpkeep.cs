using Microsoft.Extensions.Logging;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Hosting;

/// <summary>
/// Keeps a copy of the database, for the day on which that is damaged: a new one soon after each change that only this
/// machine knows of, and every few hours. Once the owner was told for long enough of such a day, it is forgotten.
/// </summary>
internal sealed partial class StoreUpkeep(
    NodeStore store, SwarmInbox inbox, Clock clock, HostFailure failure, ILogger<StoreUpkeep> log)
    : BackgroundLoop(failure)
{
    // A large database is not copied again and again: at most a twentieth of the time goes into it.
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
            // What was changed in the last second, too; but nobody waits long for a daemon to stop.
            if (took < QuickEnough && await store.OwnersChangeAsync(TimeSpan.Zero, CancellationToken.None))
                Copy(CancellationToken.None);
        }
    }

    /// <summary>Forgets a rescue whose time is over; answers how long to sleep at most.</summary>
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

    [LoggerMessage(2102, LogLevel.Warning, "The database was damaged and lies in {Aside} now: {Detail}")]
    private partial void LogRescued(string aside, string detail);

    [LoggerMessage(2100, LogLevel.Warning, "No new copy of the database now; the old one stays: {Problem}")]
    private partial void LogNotCopied(string problem);
}
