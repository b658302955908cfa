using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Settings;

namespace WeightSwarm.Node.Networking.Pausing;

/// <summary>Pauses work while the connection is metered. Queries the system every 30 seconds.</summary>
internal sealed class MeteredPause(IMeteredLink link, LiveSettings settings, Clock clock) : IPauseSource
{
    private const long EveryMs = 30_000;

    private readonly Lock _lock = new();
    private Task<bool>? _asking;
    private long _askAtMs;
    private bool _isMetered;

    /// <inheritdoc/>
    public PauseReason? Look() => settings.Latest.Get<bool>(SettingTable.WorkOnMetered) || !IsMetered() ? null
        : new PauseReason(
            "metered", "while the network connection is metered",
            $"use another connection, or set `{SettingTable.WorkOnMetered.Key} = true` in " +
            $"[{SettingTable.WorkOnMetered.Section}] of the configuration");

    /// <summary>Returns the latest result without waiting for a query in progress.</summary>
    private bool IsMetered()
    {
        lock (_lock)
        {
            if (_asking is { IsCompleted: true })
            {
                _isMetered = _asking is { IsCompletedSuccessfully: true, Result: true };
                _asking = null;
            }
            if (_asking is null && clock.Now.MonotonicMs >= _askAtMs)
            {
                _askAtMs = clock.Now.MonotonicMs + EveryMs;
                _asking = link.IsMeteredAsync();
                if (_asking.IsCompletedSuccessfully) _isMetered = _asking.Result;
            }
            return _isMetered;
        }
    }
}
