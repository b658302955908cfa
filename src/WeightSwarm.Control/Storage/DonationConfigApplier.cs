using System.Collections.Concurrent;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Storage;

/// <summary>
/// Donates the folders listed in the configuration. A size set with <c>donate</c> overrides the configured size. The
/// override ends when the two sizes are equal again, or when an environment variable that sets the size changes. A
/// folder that is removed from the configuration stays donated.
/// </summary>
internal sealed partial class DonationConfigApplier(
    LiveSettings settings, DonatedSpaceHandler donations, DonationLedger ledger, NodeStore store,
    ILogger<DonationConfigApplier> log)
    : BackgroundLoop, IDiagnosticSource
{
    // A disk may be plugged in, or a folder made accessible to the service, later on.
    private static readonly TimeSpan _retryInterval = TimeSpan.FromMinutes(5);

    private readonly ConcurrentDictionary<string, string> _problems = new();

    /// <summary>Returns why a configured folder could not be donated; empty if there is no current error.</summary>
    public string GetProblem(string path) =>
        _problems.TryGetValue(path, out var problem) && IsPending(path) ? problem : "";

    /// <summary>Returns how <c>donate</c> currently overrides a folder's configuration.</summary>
    public DonationOverride GetCommandOverride(string path)
    {
        var commanded = GetLastCommand(path);
        if (GetEnvironmentSize(path) is not { } bytes) return commanded;
        // A new value of the variable replaces earlier commands, but not later ones.
        var seen = store.Values.EnvironmentQuota(path).Get();
        var isVariableNew = seen?.Bytes != bytes;
        var isCommandEarlier = commanded == new DonationOverride(seen?.Superseded);
        return isVariableNew || isCommandEarlier ? DonationOverride.None : commanded;
    }

    /// <summary>Returns the path in a donated folder's configuration section; empty for the default folder.</summary>
    public static string GetPath(IEnumerable<SettingValue> section) =>
        section.FirstOrDefault(value => value.Setting == SettingTable.DonationPath)?.Values[0] as string ?? "";

    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot) =>
        _problems.Where(problem => IsPending(problem.Key)).Select(problem => new Diagnostic(
            DiagnosticKinds.DonationNotMade, problem.Key,
            $"Cannot donate {(problem.Key.Length == 0 ? "the default folder" : problem.Key)} as configured: " +
            problem.Value,
            "The daemon retries every five minutes and on `weightswarm config reload`"));

    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        using var changed = new SemaphoreSlim(0);
        void OnChanged() => changed.Release();
        settings.Changed += OnChanged;
        try
        {
            while (true)
            {
                var sections = settings.Latest.GetItems(SettingTable.DonationSize.Section).ToList();
                foreach (var removed in _problems.Keys.Except(sections.Select(GetPath)))
                    _problems.TryRemove(removed, out _);
                foreach (var section in sections)
                    await store.Writability.RunCommandAsync(() => ApplyAsync(section, stopping));
                await changed.WaitAsync(_problems.IsEmpty ? Timeout.InfiniteTimeSpan : _retryInterval, stopping);
            }
        }
        finally
        {
            settings.Changed -= OnChanged;
        }
    }

    // A command such as `donate --take-over` can settle a problem before the next retry.
    private bool IsPending(string path) => GetCommandOverride(path) == DonationOverride.None;

    private DonationOverride GetLastCommand(string path)
    {
        var (known, applied) = (ledger.Find(path), store.Values.ConfiguredQuota(path).Get());
        var wasApplied = applied is not null;
        if (known is null) return wasApplied ? DonationOverride.Ended : DonationOverride.None;
        if (known.Returning) return DonationOverride.Ended;
        var isAsConfigured = applied?.Id == known.Id && applied.Bytes == known.QuotaBytes;
        return isAsConfigured ? DonationOverride.None : DonationOverride.Sized(known.QuotaBytes);
    }

    public static SettingValue GetSize(IEnumerable<SettingValue> section) =>
        section.First(value => value.Setting == SettingTable.DonationSize);

    /// <summary>Returns a section's size in bytes; null for a percentage that has not been measured yet.</summary>
    public long? GetBytes(IReadOnlyList<SettingValue> section)
    {
        if (GetSize(section).Values[0] is not uint share) return (long)GetSize(section).Values[0];
        var measured = store.Values.ConfiguredShare(GetPath(section)).Get();
        return measured?.Share == share ? measured.Bytes : null;
    }

    private long? GetEnvironmentSize(string path) => settings.Latest.GetItems(SettingTable.DonationSize.Section)
        .Where(section => GetPath(section) == path && GetSize(section).Place.Source == SettingSource.Environment)
        .Select(section => GetBytes(section)).FirstOrDefault();

    /// <summary>
    /// Returns a section's size in bytes. A percentage is converted once, as by <c>donate</c>, so that a restart never
    /// shrinks a donation.
    /// </summary>
    private long Measure(IReadOnlyList<SettingValue> section)
    {
        if (GetSize(section).Values[0] is not uint share) return (long)GetSize(section).Values[0];
        var path = GetPath(section);
        if (GetBytes(section) is { } known && store.Values.ConfiguredQuota(path).Get() is not null) return known;
        if (ledger.Find(path) is { } donated && ledger.GetStatus(donated.Id) is { State: DonationState.Away } away)
            throw CommandException.NotWritable(away.Reason);
        var bytes = donations.ComputeShareBytes(new DonateRequest { Share = share, Path = path });
        store.Values.ConfiguredShare(path).Save(new MeasuredShare(share, bytes));
        return bytes;
    }

    /// <summary>
    /// Whether a missing folder may be created, which is safe only directly under a container volume's mount point. Any
    /// other folder may be missing because its disk is not mounted, and creating it would fill the wrong disk.
    /// </summary>
    private static bool MayCreate(string path) => ContainerEnvironment.IsCurrent
        && (MountEntry.Find(path)?.Point == Path.GetDirectoryName(path)
            // The ledger rejects such a folder, with a better remedy.
            || ContainerEnvironment.ExplainNotPersistent(path) is not null);

    private async Task ApplyAsync(IReadOnlyList<SettingValue> section, CancellationToken stopping)
    {
        var path = GetPath(section);
        var isFromEnvironment = GetSize(section).Place.Source == SettingSource.Environment;
        try
        {
            var bytes = Measure(section);
            if (isFromEnvironment && store.Values.EnvironmentQuota(path).Get()?.Bytes != bytes)
                store.Values.EnvironmentQuota(path).Save(
                    new QuotaFromEnvironment(bytes, Superseded: GetLastCommand(path).Bytes));
            if (GetCommandOverride(path).Contradicts(bytes))
            {
                // Without a record, taking the folder back later would look as if it had never been donated.
                if (isFromEnvironment) SaveAppliedSize(path, bytes, isFromEnvironment);
                _problems.TryRemove(path, out _);
                return;
            }
            // Donating a failing disk again must be a person's decision.
            if (ledger.Find(path)?.Drain is not null) return;
            if (ledger.Find(path)?.QuotaBytes != bytes)
            {
                if (path.Length > 0 && !DiskFiles.FolderExists(path) && !MayCreate(path))
                    throw CommandException.Usage(
                        ErrorCode.NoFolder, $"the folder {path} does not exist: create it, or mount its disk");
                await donations.DonateAsync(new DonateRequest { Bytes = (ulong)bytes, Path = path }, stopping);
            }
            SaveAppliedSize(path, bytes, isFromEnvironment);
            _problems.TryRemove(path, out _);
        }
        catch (Exception e) when (e is CommandException or IOException or UnauthorizedAccessException)
        {
            if (GetProblem(path) != e.Message) LogProblem(path, e.Message);
            _problems[path] = e.Message;
        }
    }

    /// <summary>
    /// Records the folder size that the configuration set. If the size differs later, <c>donate</c> has changed it.
    /// </summary>
    private void SaveAppliedSize(string path, long bytes, bool isFromEnvironment)
    {
        if (ledger.Find(path) is { } applied)
            store.Values.ConfiguredQuota(path).Save(new ConfiguredFolderQuota(applied.Id, bytes));
        if (isFromEnvironment)
            store.Values.EnvironmentQuota(path).Save(new QuotaFromEnvironment(bytes, Superseded: null));
    }

    [LoggerMessage(2211, LogLevel.Error, "Cannot donate '{Path}' as configured: {Problem}")]
    private partial void LogProblem(string path, string problem);
}
