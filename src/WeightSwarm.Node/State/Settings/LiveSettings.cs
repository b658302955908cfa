using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.State.Settings;

/// <summary>
/// The settings of the running daemon. Those that can change while it runs do so when they are read again; a file with
/// a fault changes nothing. May be called from any thread.
/// </summary>
public sealed partial class LiveSettings(NodeSettings started, Clock clock, ILogger<LiveSettings> log)
{
    private readonly Lock _lock = new();
    private readonly Clock _clock = clock;
    private volatile NodeSettings _latest = started;

    /// <summary>As they were at the daemon's start: settings that need a restart hold from here.</summary>
    public NodeSettings Started { get; } = started;

    /// <summary>As they were last read without a fault: the others hold from here.</summary>
    public NodeSettings Latest => _latest;

    /// <summary>Why they could not be read again when that was last tried; empty: they could.</summary>
    public ImmutableArray<SettingFault> Refused { get; private set; } = [];

    /// <summary>When <see cref="Latest"/> was read, Unix milliseconds.</summary>
    public long ReadMs { get; private set; } = clock.Now.UnixMs;

    /// <summary>They were read again, and may be others.</summary>
    public event Action? Changed;

    /// <summary>Tells the log which file there is: an owner who edits another one finds out.</summary>
    public void TellFile()
    {
        if (Started.HasFile) LogFile(Started.Input.File);
    }

    /// <summary>Reads everything again, and tells the log what came of it.</summary>
    /// <returns>Whether there was no fault.</returns>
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

    /// <summary>What was changed, and holds after a restart.</summary>
    public IEnumerable<Setting> Waiting() => SettingTable.All.Where(setting =>
        !setting.IsLive && !_latest.Of(setting).Values.SequenceEqual(Started.Of(setting).Values));

    [LoggerMessage(2200, LogLevel.Information, "The configuration is {File}")]
    private partial void LogFile(string file);

    [LoggerMessage(2201, LogLevel.Information, "Read the configuration again: {File}")]
    private partial void LogRead(string file);

    [LoggerMessage(2202, LogLevel.Information, "{Setting} is {Value} after a restart")]
    private partial void LogWaiting(string setting, string value);

    [LoggerMessage(2203, LogLevel.Error, "{Fault}")]
    private partial void LogFault(SettingFault fault);

    [LoggerMessage(2204, LogLevel.Error, "Nothing of {File} was taken over, and what held before holds on")]
    private partial void LogRefused(string file);
}
