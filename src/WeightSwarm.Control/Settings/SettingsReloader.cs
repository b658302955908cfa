using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Settings;

namespace WeightSwarm.Control.Settings;

/// <summary>Reads the configuration again, for the command and for the dashboard.</summary>
public sealed class SettingsReloader(
    LiveSettings settings, BandwidthLimiter bandwidth, SupersededLimitRemover superseded)
{
    /// <summary>
    /// Returns false, and changes nothing, if the configuration has errors. The HTTP servers follow in the background,
    /// because one that must restart waits for its own requests.
    /// </summary>
    public async Task<bool> ReloadAsync(CancellationToken cancellation)
    {
        if (!settings.Reload()) return false;
        await superseded.RemoveAsync(cancellation);
        await bandwidth.ApplyAsync(cancellation);
        return true;
    }
}
