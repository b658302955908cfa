using System.Collections.Concurrent;
using WeightSwarm.Node.Lifecycle.Backups;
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
/// folder that is removed from the configuration stays donated. After a restore, a surviving size is an override too.
/// </summary>
internal sealed partial class DonationConfigApplier(
    LiveSettings settings, DonatedSpaceHandler donations, DonationLedger ledger, NodeStore store, NodeKey key,
    ILogger<DonationConfigApplier> log)
    : BackgroundLoop, IDiagnosticSource
{
    private const string AwaitedDisk =
        "this node was restored, and has no data there. The disk may be missing, or you may have stopped donating it";

    // A disk may be plugged in, or a folder made accessible to the service, later on.
    private static readonly TimeSpan _retryInterval = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan _awaitedDiskInterval = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, string> _problems = new();
    private readonly RestoredDonationSizes _restored = new(store.Values, ledger.Find);

    /// <summary>Returns why a configured folder could not be donated; empty if there is no current error.</summary>
    public string GetProblem(string path) =>
        _problems.TryGetValue(path, out var problem) && IsPending(path) ? problem : "";

    /// <summary>Returns how <c>donate</c> currently overrides a folder's configuration.</summary>
    public DonationOverride GetCommandOverride(string path)
    {
        var commanded = GetLastCommand(path);
        if (_restored.AwaitsDisk(path) || GetEnvironmentSize(path) is not { } bytes) return commanded;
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
            SuggestRemedy(problem.Key, problem.Value)));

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
                _restored.Record(sections.Select(section => (GetPath(section), GetSize(section).Values[0])));
                foreach (var section in sections)
                    await store.Writability.RunCommandAsync(() => ApplyAsync(section, stopping));
                var interval = _problems.Values.Contains(AwaitedDisk) ? _awaitedDiskInterval : _retryInterval;
                await changed.WaitAsync(_problems.IsEmpty ? Timeout.InfiniteTimeSpan : interval, stopping);
            }
        }
        finally
        {
            settings.Changed -= OnChanged;
        }
    }

    private RemedyList SuggestRemedy(string path, string problem)
    {
        var folder = GetFolder(path);
        if (problem != AwaitedDisk)
        {
            var retry = RemedyAction.ReloadSettings.Suggest(
                command => $"The daemon retries every five minutes and on {command}",
                "The daemon also retries every five minutes");
            if (SurvivingDonation.FindAt([folder]) is not [var found]) return retry;
            var takeOver = DonationActions.TakeOver(found.Marker.QuotaBytes, folder);
            return retry.Or(takeOver.AsButton("Only if the node that used it is gone"));
        }
        var size = settings.Latest.GetItems(SettingTable.DonationSize.Section)
            .Where(section => GetPath(section) == path)
            .Select(section => GetSize(section).Text.Replace(" ", "", StringComparison.Ordinal)).FirstOrDefault();
        var donate = new RemedyAction(
            RemedyActionKind.Donate, $"donate {size ?? "SIZE"} {ShellQuoting.Quote(folder)}", "Donate this folder")
        {
            Subjects = [folder],
            Value = size ?? "",
        };
        return RemedyList.FromString("Mount the disk, or remove the folder from the configuration")
            .Or(donate.Suggest(
                command => $"If the disk is new, run {command}, or change the configured size", "If the disk is new"));
    }

    private string GetFolder(string path) => path.Length == 0 ? ledger.DefaultPath : path;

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
            throw new CommandException(ErrorCode.NotWritable, away.Reason);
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
            _restored.ForgetIfChanged(path, GetSize(section).Values[0]);
            if (_restored.YieldsToDisk(path)) await KeepSurvivingSizeAsync(section, isFromEnvironment, stopping);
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
                    throw new CommandException(
                        ErrorCode.NoFolder, $"the folder {path} does not exist: create it, or mount its disk");
                await donations.DonateAsync(new DonateRequest { Bytes = (ulong)bytes, Path = path }, stopping);
            }
            SaveAppliedSize(path, bytes, isFromEnvironment);
            _problems.TryRemove(path, out _);
        }
        catch (Exception e) when (e is CommandException or IOException or UnauthorizedAccessException)
        {
            // Retrying cannot accept a new disk, and a container's owner may see only the log.
            var advice = e.Message == AwaitedDisk ? $". {SuggestRemedy(path, AwaitedDisk)}" : "";
            if (GetProblem(path) != e.Message) LogProblem(path, e.Message + advice);
            _problems[path] = e.Message;
        }
    }

    /// <summary>Donates a surviving folder as it was, and records its configured size as already applied.</summary>
    /// <exception cref="CommandException">The folder's disk is missing, or cannot be used.</exception>
    private async Task KeepSurvivingSizeAsync(
        IReadOnlyList<SettingValue> section, bool isFromEnvironment, CancellationToken stopping)
    {
        var path = GetPath(section);
        if (ledger.Find(path) is { } known)
        {
            RecordAsApplied(known.Id, known.QuotaBytes);
            return;
        }
        var folder = GetFolder(path);
        var marker = SurvivingDonation.FindAt([folder, Path.Combine(folder, ServiceSandbox.Subfolder)])
            .FirstOrDefault()?.Marker;
        if (marker is null && _restored.AwaitsDisk(path)) throw new CommandException(ErrorCode.NoFolder, AwaitedDisk);
        // Another node's folder, or one that has only moved, is handled as by `donate`.
        if (marker is null || marker.Node != $"{key.Id}" || ledger.GetStatus(marker.Donation) is not null) return;

        var quota = marker.QuotaBytes > 0 ? marker.QuotaBytes : Measure(section);
        if (!marker.IsHandingOver)
            await donations.DonateAsync(new DonateRequest { Bytes = (ulong)quota, Path = path }, stopping);
        RecordAsApplied(marker.Donation, quota);

        void RecordAsApplied(Guid id, long survivingBytes)
        {
            // A percentage is not measured again, because the free space has changed.
            var bytes = GetBytes(section) ?? survivingBytes;
            if (GetSize(section).Values[0] is uint share)
                store.Values.ConfiguredShare(path).Save(new MeasuredShare(share, bytes));
            store.Values.ConfiguredQuota(path).Save(new ConfiguredFolderQuota(id, bytes));
            SaveAppliedSize(path, bytes, isFromEnvironment);
        }
    }

    /// <summary>
    /// Records the folder size that the configuration set. If the size differs later, <c>donate</c> has changed it.
    /// </summary>
    private void SaveAppliedSize(string path, long bytes, bool isFromEnvironment)
    {
        if (ledger.Find(path) is { } applied)
            store.Values.ConfiguredQuota(path).SaveIfChanged(new ConfiguredFolderQuota(applied.Id, bytes));
        if (isFromEnvironment)
            store.Values.EnvironmentQuota(path).SaveIfChanged(new QuotaFromEnvironment(bytes, Superseded: null));
        store.Values.SizeAtRestore(path).SaveIfChanged(null);
    }

    [LoggerMessage(2211, LogLevel.Error, "Cannot donate '{Path}' as configured: {Problem}")]
    private partial void LogProblem(string path, string problem);
}
