using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Pausing;

internal interface IMeteredConnectionDetector
{
    /// <summary>Whether the system reports the connection as metered. May take several seconds.</summary>
    Task<bool> IsMeteredAsync();
}

/// <summary>Pauses work while the connection is metered. Queries the system every 30 seconds.</summary>
internal sealed class MeteredLinkPauseCondition(IMeteredConnectionDetector detector, LiveSettings settings, Clock clock)
    : IPauseCondition
{
    private const long PollIntervalMs = 30_000;

    private readonly Lock _lock = new();
    private Task<bool>? _query;
    private long _nextQueryMs;
    private bool _isMetered;

    public PauseReason? Check() => settings.Latest.Get<bool>(SettingTable.WorkOnMetered) || !IsMetered() ? null
        : new PauseReason(
            "metered", "while the network connection is metered",
            $"use another connection, or run `{Setting.ConfigCommand} set {SettingTable.WorkOnMetered.Name} true`");

    /// <summary>Whether the connection was metered at the last check. Does not wait for a check in progress.</summary>
    private bool IsMetered()
    {
        lock (_lock)
        {
            if (_query is { IsCompleted: true })
            {
                _isMetered = _query is { IsCompletedSuccessfully: true, Result: true };
                _query = null;
            }
            if (_query is null && clock.Now.MonotonicMs >= _nextQueryMs)
            {
                _nextQueryMs = clock.Now.MonotonicMs + PollIntervalMs;
                _query = detector.IsMeteredAsync();
                if (_query.IsCompletedSuccessfully) _isMetered = _query.Result;
            }
            return _isMetered;
        }
    }
}
