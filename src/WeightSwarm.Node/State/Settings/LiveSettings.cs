using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.State.Settings;

/// <summary>
/// The settings of the running daemon. A reload applies those that can change at run time; a file with an error changes
/// nothing. Thread-safe.
/// </summary>
public sealed partial class LiveSettings(NodeSettings started, Clock clock, ILogger<LiveSettings> log)
{
    private readonly Lock _lock = new();
    private readonly Clock _clock = clock;
    private volatile NodeSettings _latest = started;

    /// <summary>The settings at startup. Settings that require a restart are read from here.</summary>
    public NodeSettings Started { get; } = started;

    /// <summary>The last settings loaded without errors. Reloadable settings are read from here.</summary>
    public NodeSettings Latest => _latest;

    /// <summary>The errors from the last reload; empty if it succeeded.</summary>
    public ImmutableArray<SettingFault> Refused { get; private set; } = [];

    /// <summary>When <see cref="Latest"/> was read, Unix milliseconds.</summary>
    public long ReadMs { get; private set; } = clock.Now.UnixMs;

    /// <summary>Raised after a successful reload, whether or not any value changed.</summary>
    public event Action? Changed;

    /// <summary>Logs the configuration file's path, so that an owner who edits the wrong file can tell.</summary>
    public void TellFile()
    {
        if (Started.HasFile) LogFile(Started.Input.File);
    }

    /// <summary>Reloads all settings and logs the result.</summary>
    /// <returns>Whether the reload succeeded.</returns>
    public bool ReadAgain()
    {
        lock (_lock)
        {
            var read = NodeSettings.Read(Started.Input);
            Refused = [.. read.Faults];
            foreach (var fault in read.Faults) LogFault(fault);
            if (read.Faults.Count > 0)
            {
                LogRefused(read.Input.File);
                return false;
            }
            (_latest, ReadMs) = (read, _clock.Now.UnixMs);
            LogRead(read.Input.File);
            foreach (var value in Waiting().Select(read.Of)) LogWaiting(value.Setting.Name, value.Text);
        }
        Changed?.Invoke();
        return true;
    }

    /// <summary>Returns the changed settings that take effect only after a restart.</summary>
    public IEnumerable<Setting> Waiting() => SettingTable.All.Where(setting =>
        !setting.IsLive && !_latest.Of(setting).Values.SequenceEqual(Started.Of(setting).Values));

    [LoggerMessage(2200, LogLevel.Information, "Using configuration file {File}")]
    private partial void LogFile(string file);

    [LoggerMessage(2201, LogLevel.Information, "Reloaded the configuration from {File}")]
    private partial void LogRead(string file);

    [LoggerMessage(2202, LogLevel.Information, "{Setting} will be {Value} after a restart")]
    private partial void LogWaiting(string setting, string value);

    [LoggerMessage(2203, LogLevel.Error, "{Fault}")]
    private partial void LogFault(SettingFault fault);

    [LoggerMessage(2204, LogLevel.Error, "No changes from {File} were applied; the previous settings remain in effect")]
    private partial void LogRefused(string file);
}
