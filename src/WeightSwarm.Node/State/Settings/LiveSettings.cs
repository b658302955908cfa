using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.State.Settings;

/// <summary>
/// The settings of the running daemon. A reload applies those that can change at run time; a file with an error changes
/// nothing. Thread-safe.
/// </summary>
public sealed partial class LiveSettings(NodeSettings atStartup, Clock clock, ILogger<LiveSettings> log)
{
    private readonly Lock _lock = new();
    private volatile NodeSettings _latest = atStartup;

    /// <summary>The settings at startup. Settings that require a restart are read from here.</summary>
    public NodeSettings AtStartup { get; } = atStartup;

    /// <summary>The last settings loaded without errors. Reloadable settings are read from here.</summary>
    public NodeSettings Latest => _latest;

    /// <summary>The errors from the last reload; empty if it succeeded.</summary>
    public ImmutableArray<SettingError> ReloadErrors { get; private set; } = [];

    /// <summary>When <see cref="Latest"/> was read, Unix milliseconds.</summary>
    public long ReadMs { get; private set; } = clock.Now.UnixMs;

    /// <summary>Raised after a successful reload, whether or not any value changed.</summary>
    public event Action? Changed;

    /// <summary>Logs any warnings, and the file's path, so that an owner who edits the wrong file can tell.</summary>
    public void LogConfigFile()
    {
        if (AtStartup.HasFile) LogFile(AtStartup.Input.File);
        if (AtStartup.SharedFile.Length > 0) LogFile(AtStartup.SharedFile);
        LogWarnings(AtStartup);
    }

    /// <summary>Reloads all settings, logs the result and returns whether it succeeded.</summary>
    public bool Reload()
    {
        lock (_lock)
        {
            var read = NodeSettings.Read(AtStartup.Input);
            ReloadErrors = [.. read.Errors];
            foreach (var fault in read.Errors) LogSettingError(fault);
            if (read.Errors.Count > 0)
            {
                LogReloadRejected(read.Input.File);
                return false;
            }
            (_latest, ReadMs) = (read, clock.Now.UnixMs);
            LogReloaded(read.Input.File);
            LogWarnings(read);
            foreach (var value in GetPendingRestart().Select(read.GetValue))
                LogPendingRestart(value.Setting.Name, value.Text);
        }
        Changed?.Invoke();
        return true;
    }

    /// <summary>Returns the changed settings that take effect only after a restart.</summary>
    public IEnumerable<Setting> GetPendingRestart() => SettingTable.All.Where(setting =>
        !setting.IsLive && !_latest.GetValue(setting).Values.SequenceEqual(AtStartup.GetValue(setting).Values));

    private void LogWarnings(NodeSettings settings)
    {
        foreach (var value in settings.Values)
            if (value.Setting.FindWarning(value.Text) is { } warning)
                LogSettingWarning(value.Place, value.Setting.Name, warning);
    }

    [LoggerMessage(2971, LogLevel.Warning, "{Place}: {Setting}: {Warning}")]
    private partial void LogSettingWarning(SettingLocation place, string setting, string warning);

    [LoggerMessage(2200, LogLevel.Information, "Using configuration file {File}")]
    private partial void LogFile(string file);

    [LoggerMessage(2201, LogLevel.Information, "Reloaded the configuration from {File}")]
    private partial void LogReloaded(string file);

    [LoggerMessage(2202, LogLevel.Information, "{Setting} will be {Value} after a restart")]
    private partial void LogPendingRestart(string setting, string value);

    [LoggerMessage(2203, LogLevel.Error, "{Fault}")]
    private partial void LogSettingError(SettingError fault);

    [LoggerMessage(2204, LogLevel.Error, "No changes from {File} were applied; the previous settings remain in effect")]
    private partial void LogReloadRejected(string file);
}
