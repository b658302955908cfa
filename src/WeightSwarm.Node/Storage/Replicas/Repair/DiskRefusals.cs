using Microsoft.Extensions.Logging;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.Repair;

/// <summary>
/// Handles disk errors. Data that may be lost is withdrawn first. A full volume loses nothing but backs off from new
/// fetches, and a broken disk is drained.
/// </summary>
internal sealed partial class DiskRefusals(
    SwarmInbox inbox, DonationLedger ledger, DiskWatch disks, CustodyWarnings warnings, HoldingBook holdings,
    ModelTorrents torrents, SliceFetcher fetcher, FilesInPlace inPlace, DonationVolumes volumes,
    ILogger<DiskRefusals> log)
{
    // Initial and maximum backoff after a failed write, in planning intervals.
    private const int FirstRest = 5, LongestRest = 30;

    private const string LookAtDisk =
        "Other nodes will replace any lost data; check `sudo dmesg` for disk errors";

    /// <summary>Handles a read or write error that made the engine stop a torrent.</summary>
    public async Task FailedAsync(ModelCustody custody, TorrentFileError error, CancellationToken stopping)
    {
        var (model, problem) = (custody.Entry.Model, $"{error.File}: {error.Message}");
        LogFileError(model, error.File, error.Message);
        if (await volumes.IsAwayAsync(custody, stopping)
            || await inPlace.IsOwnersDoingAsync(custody, error.File, stopping)) return;
        var before = custody.Held;
        // A full volume loses no held slices, and they are still served.
        if (!error.NoSpace) WithdrawFile(custody, error);
        if (error.NoSpace && custody.Donation is { } full)
            warnings.Set(new CustodyWarnings.Space(full),
                $"{model}: no space left for {error.File}; downloads are paused until space is freed",
                "Free some space on that volume, or delete files if it has run out of inodes: `df -h -i`");
        else warnings.Set(new CustodyWarnings.Files(custody.SaveFolder), $"{model}: {problem}", LookAtDisk);
        await RestAsync(custody, error.IsDiskError, problem, stopping);
        custody.StopMending();
        await fetcher.GiveUpAllAsync(custody, stopping);
        custody.Stopped = true;
        if (error.NoSpace) return;
        if (custody.Held.IsEmpty && custody.Doubted.IsEmpty && custody.Trash.IsEmpty)
            await torrents.LeaveAsync(custody, stopping);
        else if (custody.Held.Count < before.Count) await torrents.RestartAsync(custody, stopping);
    }

    /// <summary>Handles a failure to flush a slice whose pieces are all verified.</summary>
    public async Task NotSecuredAsync(ModelCustody custody, int slice, Exception problem, CancellationToken stopping)
    {
        LogNotSecured(custody.Entry.Model, slice, problem.Message);
        // The kernel discards data that it failed to flush, and the next flush succeeds. Only reading the disk shows
        // what was written, so the slice is scanned before it is fetched again.
        custody.Move(slice, SliceState.Missing);
        holdings.EndRoom(custody, slice);
        if (!await volumes.IsAwayAsync(custody, stopping))
        {
            warnings.Set(new CustodyWarnings.Files(custody.SaveFolder),
                $"{custody.Entry.Model}: part {slice} cannot be written to disk: {problem.Message}", LookAtDisk);
            var isDiskError = problem is IOException io && DiskFaults.IsDiskError(io);
            await RestAsync(custody, isDiskError, problem.Message, stopping);
        }
        holdings.PublishFailed(custody.Entry.ModelId, slice);
    }

    /// <summary>
    /// Withdraws the slices that overlap a file until they are re-verified. The others are still served.
    /// </summary>
    private void WithdrawFile(ModelCustody custody, TorrentFileError error)
    {
        foreach (var slice in SliceFiles
            .SlicesOf(custody.Content.Metainfo, custody.Entry, error.File, custody.SaveFolder))
            if (custody[slice] == SliceState.Held && !custody.InPlace) holdings.Doubt(custody, slice, error.Message);
            else holdings.Withdraw(custody, slice, error.Message);
    }

    /// <summary>
    /// Makes the donation back off. If its disk is broken, it accepts nothing until the owner donates it again.
    /// </summary>
    private async Task RestAsync(ModelCustody custody, bool isDiskError, string detail, CancellationToken stopping)
    {
        if (custody.Donation is not { } donation) return;
        var pace = await inbox.AskAsync(core => core?.Charter?.Policy.Pace, stopping) ?? Pace.Real;
        if (isDiskError) disks.Failed(donation, detail);
        var plan = TimeSpan.FromMilliseconds(pace.PlanMs);
        ledger.Refused(donation, plan * FirstRest, plan * LongestRest);
        holdings.PublishRoom();
    }

    [LoggerMessage(2011, LogLevel.Error, "{Model}: {File}: {Message}")]
    private partial void LogFileError(string model, string file, string message);

    [LoggerMessage(2012, LogLevel.Error, "{Model}: slice {Slice} cannot be flushed to disk: {Problem}")]
    private partial void LogNotSecured(string model, int slice, string problem);
}
