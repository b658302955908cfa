using Microsoft.Extensions.Hosting;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>Removes the values from <c>limits set</c> that are in <see cref="SupersededLimits"/>.</summary>
public sealed partial class SupersededLimitRemover(
    StateFolder state, LiveSettings settings, BandwidthLimiter bandwidth, MonthlyTrafficCounter monthly,
    NodeStore store, ILogger<SupersededLimitRemover> log) : IHostedService
{
    private readonly AsyncLock _lock = new();

    /// <summary>Removes the listed values, and then the list. Schedules and other limits stay.</summary>
    /// <exception cref="IOException">The state folder cannot be written.</exception>
    public async Task RemoveAsync(CancellationToken cancellation)
    {
        using var held = await _lock.EnterAsync(cancellation);
        if (SupersededLimits.Read(state.FolderPath, settings.Latest.Input) is not { } listed) return;
        if (listed.Contains(SettingTable.MonthlyTraffic)) monthly.SetCliCap(null);
        var schedule = bandwidth.CliRules.WithoutDefault(
            up: listed.Contains(SettingTable.Upload), down: listed.Contains(SettingTable.Download));
        await bandwidth.SetAsync(schedule, cancellation);
        // Otherwise the next start must repeat the removal.
        if (store.Writability.IsWritable) SupersededLimits.Delete(state.FolderPath);
    }

    /// <inheritdoc/>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        try
        {
            await RemoveAsync(cancellationToken);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogNotRemoved(e.Message);
        }
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    [LoggerMessage(2104, LogLevel.Warning,
        "`limits set` may still override the configuration ({Problem}); `weightswarm config reload` retries")]
    private partial void LogNotRemoved(string problem);
}
