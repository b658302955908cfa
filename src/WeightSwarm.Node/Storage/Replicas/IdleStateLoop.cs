using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Starts the idle state, in which all polls are slow, and meanwhile watches for the faults that no event reports: a
/// donated folder that changes, a disk that stalls, and a machine that was suspended. Each of them ends the state.
/// It also returns the memory that earlier work has left unused.
/// </summary>
internal sealed class IdleStateLoop(SwarmHandle swarm, DonationLedger ledger, TorrentEngineHost host, Clock clock)
    : PeriodicLoop(clock)
{
    // A missing disk or a suspension should be noticed within seconds.
    private static readonly TimeSpan _probeInterval = TimeSpan.FromSeconds(4);

    protected override long IntervalMs => 1_000;

    protected override Task RunOnceAsync(CancellationToken stopping)
    {
        // A drill's timers are shorter than the idle polling interval.
        if (swarm.Timings.IsDrill || !Clock.TryBecomeIdle()) return Task.CompletedTask;
        // On its own thread, because a timer would wake four others.
        return Task.Factory.StartNew(
            () => WatchWhileIdle(stopping), stopping, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    private void WatchWhileIdle(CancellationToken stopping)
    {
        try
        {
            var donations = ReadDonations();
            while (true)
            {
                var started = Clock.Time.GetTimestamp();
                if (stopping.WaitHandle.WaitOne(_probeInterval) || !Clock.IsIdle) return;
                var wasSuspended = Clock.Time.GetElapsedTime(started) > 2 * _probeInterval;
                if (wasSuspended || host.Engine.GetStalledVolumes(_probeInterval).Count > 0) return;
                if (!ReadDonations().SequenceEqual(donations)) return;
                HeapTrimmer.Shared.TrimIfGrown(Clock.Now.MonotonicMs);
            }
        }
        finally
        {
            // The node is never idle without this watch, even after an error.
            Clock.ReportActivity();
        }
    }

    private ImmutableArray<DonationStatus> ReadDonations() => IdlePollThrottle.WithoutFreeSpace(ledger.GetStatus());
}
