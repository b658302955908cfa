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
/// Disks that refuse. What may be lost is withdrawn before anything else; a full volume loses nothing and takes nothing
/// new for a while; a broken disk is drained.
/// </summary>
internal sealed partial class DiskRefusals(
    SwarmInbox inbox, DonationLedger ledger, DiskWatch disks, CustodyWarnings warnings, HoldingBook holdings,
    ModelTorrents torrents, SliceFetcher fetcher, FilesInPlace inPlace, DonationVolumes volumes,
    ILogger<DiskRefusals> log)
{
    // In plans: how long a donation rests whose volume refused a write, at first and at most.
    private const int FirstRest = 5, LongestRest = 30;

    private const string LookAtDisk =
        "Other nodes replace what is lost; `sudo dmesg` says what the system thinks of the disk";

    /// <summary>The engine could not read or write a file, and has stopped the torrent.</summary>
    public async Task FailedAsync(ModelCustody custody, TorrentFileError error, CancellationToken stopping)
    {
        var (model, problem) = (custody.Entry.Model, $"{error.File}: {error.Message}");
        LogFileError(model, error.File, error.Message);
        if (await volumes.IsAwayAsync(custody, stopping)
            || await inPlace.IsOwnersDoingAsync(custody, error.File, stopping)) return;
        var before = custody.Held;
        // A full volume loses nothing that is held, and what is held is still served.
        if (!error.NoSpace) WithdrawFile(custody, error);
        if (error.NoSpace && custody.Donation is { } full)
            warnings.Set(new CustodyWarnings.Space(full),
                $"{model}: no space left for {error.File}; nothing more is fetched until some is freed",
                "Free some space on that volume, or files, if it has no more room for names: `df -h -i`");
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

    /// <summary>All pieces of a slice are right, and they could not be brought to disk for good.</summary>
    public async Task NotSecuredAsync(ModelCustody custody, int slice, Exception problem, CancellationToken stopping)
    {
        LogNotSecured(custody.Entry.Model, slice, problem.Message);
        // The system forgets what it failed to flush, and the next flush goes well: only reading it from the disk
        // shows what is there, so that is done before it is fetched again.
        custody.Move(slice, SliceState.Missing);
        holdings.EndRoom(custody, slice);
        if (!await volumes.IsAwayAsync(custody, stopping))
        {
            warnings.Set(new CustodyWarnings.Files(custody.SaveFolder),
                $"{custody.Entry.Model}: part {slice} cannot be brought to disk: {problem.Message}", LookAtDisk);
            var isDiskError = problem is IOException io && DiskFaults.IsDiskError(io);
            await RestAsync(custody, isDiskError, problem.Message, stopping);
        }
        holdings.PublishFailed(custody.Entry.ModelId, slice);
    }

    /// <summary>What the file covers is no longer vouched for, until it has been read. The rest is served on.</summary>
    private void WithdrawFile(ModelCustody custody, TorrentFileError error)
    {
        foreach (var slice in SliceFiles
            .SlicesOf(custody.Content.Metainfo, custody.Entry, error.File, custody.SaveFolder))
            if (custody[slice] == SliceState.Held && !custody.InPlace) holdings.Doubt(custody, slice, error.Message);
            else holdings.Withdraw(custody, slice, error.Message);
    }

    /// <summary>The donation takes nothing for a while; never again until its owner says so, if its disk is
    /// broken.</summary>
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

    [LoggerMessage(2012, LogLevel.Error, "{Model}: slice {Slice} cannot be brought to disk: {Problem}")]
    private partial void LogNotSecured(string model, int slice, string problem);
}
