using Microsoft.Extensions.Hosting;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Hosting;

/// <summary>
/// Stops a container's daemon while a donated volume is missing, because a container sees a late mount on its host only
/// after a restart. Runs only if <see cref="Variable"/> promises that the container is restarted.
/// </summary>
internal sealed partial class LateVolumeLoop(
    DonationLedger ledger, NodeStore store, IHostApplicationLifetime lifetime, Clock clock,
    ILogger<LateVolumeLoop> log) : PeriodicLoop(clock)
{
    private const string Variable = "WEIGHTSWARM_RESTART_FOR_VOLUMES";
    private const long FirstDelayMs = 20_000, MaxDelayMs = 24 * 3_600_000;

    private long? _missingSinceMs;

    protected override bool IsEnabled => ContainerEnvironment.IsCurrent
        && SettingValueType.Boolean.Read(Environment.GetEnvironmentVariable(Variable) ?? "") is true;

    protected override long IntervalMs => 10_000;

    protected override Task RunOnceAsync(CancellationToken stopping)
    {
        // The delay must grow, or a dead disk would keep the node from doing its other work.
        if (store.Writability.IsWritable) Check();
        return Task.CompletedTask;
    }

    private void Check()
    {
        var restarts = (int)(store.Values.VolumeRestarts.Get() ?? 0);
        if (ledger.GetRecentStatus().FirstOrDefault(IsUnmounted) is not { } missing)
        {
            _missingSinceMs = null;
            if (restarts > 0) store.Values.VolumeRestarts.Save(null);
            return;
        }
        _missingSinceMs ??= Clock.Now.MonotonicMs;
        if (Clock.Now.MonotonicMs - _missingSinceMs < Backoff.Compute(FirstDelayMs, restarts, MaxDelayMs)) return;
        store.Values.VolumeRestarts.Save(restarts + 1);
        LogRestarting(missing.Donation.Path);
        lifetime.StopApplication();
    }

    // A container with a hung volume may not start again.
    private static bool IsUnmounted(DonationStatus status) =>
        status is { State: DonationState.Away, Fault.IsTemporary: false, Donation.Disk.IsHung: false };

    [LoggerMessage(2940, LogLevel.Warning, "Restarting the container, in case the host has mounted {Folder} by now")]
    private partial void LogRestarting(string folder);
}
