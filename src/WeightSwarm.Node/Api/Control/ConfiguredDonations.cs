using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>
/// Donates what the configuration says. What a command made otherwise stays as the command said, until both say the
/// same. A donation that is gone from the configuration stays: only a command takes space back.
/// </summary>
internal sealed partial class ConfiguredDonations(
    LiveSettings settings, DonationVerbs donations, DonationLedger ledger, NodeStore store, HostFailure failure,
    ILogger<ConfiguredDonations> log) : BackgroundLoop(failure), ITroubleSource
{
    // A disk may be plugged in later, and a folder opened to the service.
    private static readonly TimeSpan _again = TimeSpan.FromMinutes(5);

    private readonly ConcurrentDictionary<string, string> _problems = new();

    /// <summary>Why what the configuration says of a path is not done; empty: it is, or will be soon.</summary>
    public string Problem(string path) =>
        _problems.TryGetValue(path, out var problem) && IsPending(path) ? problem : "";

    /// <summary>The donation at a path, where a command made it what it is; a quota of 0: the command took it
    /// back.</summary>
    public long? CommandedBytes(string path)
    {
        var (known, made) = (ledger.Find(path), store.ConfiguredDonations.Get(path));
        if (known is null) return made is null ? null : 0;
        if (known.Returning) return 0;
        return made?.Id == known.Id && made.Bytes == known.QuotaBytes ? null : known.QuotaBytes;
    }

    /// <summary>The folder of one section; empty: the default one.</summary>
    public static string PathOf(IEnumerable<SettingValue> section) =>
        section.FirstOrDefault(value => value.Setting == SettingTable.DonationPath)?.Values[0] as string ?? "";

    /// <inheritdoc/>
    public Task<IEnumerable<Trouble>> LookAsync(CancellationToken cancellation) =>
        Task.FromResult(_problems.Where(problem => IsPending(problem.Key)).Select(problem => new Trouble(
            TroubleKinds.DonationNotMade, problem.Key,
            $"The configuration donates {(problem.Key.Length == 0 ? "the default folder" : problem.Key)}, which cannot "
                + $"be done yet: {problem.Value}",
            "It is tried again every five minutes, and at `weightswarm config reload`")));

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        using var changed = new SemaphoreSlim(0);
        void Change() => changed.Release();
        settings.Changed += Change;
        try
        {
            while (true)
            {
                var sections = settings.Latest.Items(SettingTable.DonationSize.Section).ToList();
                foreach (var gone in _problems.Keys.Except(sections.Select(PathOf))) _problems.TryRemove(gone, out _);
                foreach (var section in sections) await ApplyAsync(section, stopping);
                await changed.WaitAsync(_problems.IsEmpty ? Timeout.InfiniteTimeSpan : _again, stopping);
            }
        }
        finally
        {
            settings.Changed -= Change;
        }
    }

    // A command such as `donate --take-over` can settle a problem before the next retry.
    private bool IsPending(string path) => CommandedBytes(path) is null;

    private async Task ApplyAsync(IReadOnlyList<SettingValue> section, CancellationToken stopping)
    {
        var path = PathOf(section);
        var bytes = (long)section.First(value => value.Setting == SettingTable.DonationSize).Values[0];
        try
        {
            if (CommandedBytes(path) is { } commanded && commanded != bytes)
            {
                _problems.TryRemove(path, out _);
                return;
            }
            // To donate a failing disk anew is for somebody who has looked at it.
            if (ledger.Find(path)?.Drain is not null) return;
            if (ledger.Find(path)?.QuotaBytes != bytes)
            {
                // Where a disk is not mounted, the folder on it is missing: it is not to be made on another one.
                if (path.Length > 0 && !Directory.Exists(path))
                    throw ControlException.Usage("no-folder", $"there is no folder {path}: make it, or mount its disk");
                await donations.DonateAsync(new DonateRequest { Bytes = (ulong)bytes, Path = path }, stopping);
            }
            if (ledger.Find(path) is { } made)
                store.ConfiguredDonations.Save(path, new ConfiguredDonation(made.Id, bytes));
            _problems.TryRemove(path, out _);
        }
        catch (Exception e) when (e is ControlException or IOException or UnauthorizedAccessException)
        {
            if (Problem(path) != e.Message) LogProblem(path, e.Message);
            _problems[path] = e.Message;
        }
    }

    [LoggerMessage(2211, LogLevel.Error, "The configuration donates '{Path}', which cannot be done yet: {Problem}")]
    private partial void LogProblem(string path, string problem);
}
