using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.State.Settings;

/// <summary>
/// A list, in the state folder, of the limits that <c>config set</c> or <c>config unset</c> has changed. The daemon
/// removes the values that <c>limits set</c> gave them, so that the later command takes effect. The configuration file
/// alone cannot show such a command, which may leave it unchanged, and a stopped daemon cannot be told.
/// </summary>
public static class SupersededLimits
{
    internal const string FileName = "superseded-limits";
    private const int MaxBytes = 1 << 20;

    /// <summary>The settings that <c>limits set</c> can override.</summary>
    public static ImmutableArray<Setting> Settings { get; } =
        [SettingTable.Upload, SettingTable.Download, SettingTable.MonthlyTraffic];

    /// <summary>Lists a limit that was changed in a configuration file, unless the folder has no database.</summary>
    /// <exception cref="IOException">The disk is full or faulty.</exception>
    /// <exception cref="UnauthorizedAccessException">This user may not write to the state folder.</exception>
    public static void Add(string folder, Setting setting, string configFile)
    {
        if (!Directory.Exists(folder) || StateFolder.ListDatabaseFiles(folder).Length == 0) return;
        UnixUserImpersonation.Run(FileOwner.FindWriter(folder), () =>
        {
            using var file = new FileStream(Path.Combine(folder, FileName), FileMode.Append, FileAccess.Write);
            file.Write(Encoding.UTF8.GetBytes($"{FormatLine(setting, configFile)}\n"));
            file.Flush(flushToDisk: true);
            FileFlusher.FlushFolder(folder);
            return true;
        });
    }

    /// <summary>Returns the limits that were changed in this daemon's files; null if there is no list.</summary>
    internal static ImmutableArray<Setting>? Read(string folder, DaemonConfigSources sources)
    {
        if (BoundedFileReader.TryRead(Path.Combine(folder, FileName), MaxBytes) is not { } bytes) return null;
        var lines = Encoding.UTF8.GetString(bytes).Split('\n');
        string[] files = sources.SharedFile.Length == 0 ? [sources.File] : [sources.File, sources.SharedFile];
        return Settings.RemoveAll(setting => !files.Any(file => lines.Contains(FormatLine(setting, file))));
    }

    /// <summary>Durably deletes the list, which would otherwise undo a later <c>limits set</c>.</summary>
    public static void Delete(string folder)
    {
        File.Delete(Path.Combine(folder, FileName));
        FileFlusher.FlushFolder(folder);
    }

    private static string FormatLine(Setting setting, string configFile) =>
        $"{setting.Name} {SymlinkPathResolver.Resolve(configFile)}";
}
