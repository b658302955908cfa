using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Seeding;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Publishes release demands to the core, and removes donations once they have been returned. <para> A donation may
/// hold models that were removed from the catalogue. No peer will copy them, so waiting would never end, but removal of
/// an entry does not authorise deletion. Their files are left to the owner. The same applies to a model that this node
/// serves from another folder: the network does not know about those files and cannot take them over. If a model is
/// withdrawn after the return was requested, the return waits for the owner. </para>
/// </summary>
internal sealed partial class DonationReturns(
    NodeStore store, DonationLedger ledger, SwarmInbox inbox, Clock clock, CustodyTable table,
    CustodyWarnings warnings, HoldingBook holdings, ModelTorrents torrents, LocalModels locals, TrashBin trash,
    ModelUnsharing unsharing, UnlistedReleases unlisted, ILogger<DonationReturns> log)
{
    private const int MaxNamed = 5;

    // For each returning donation, the monotonic time (ms) since which it has held only unlisted models.
    private readonly Dictionary<Guid, long> _onlyDropped = [];
    private readonly OwnersRoom _room = new(store.Shortages, clock);
    private ImmutableArray<ReleaseDemand> _demanded = [];

    /// <summary>Reports to the core what must be released.</summary>
    public void PublishDemands(ImmutableArray<DonationStatus> donations, Pace pace, bool isClockSuspect)
    {
        // Without a network there are no peers to drain to.
        var drain = store.Drain.Get() is { } order && store.Membership.Get() is not null ? order : null;
        ImmutableArray<ReleaseDemand> demands = [.. donations
            .SelectMany(status => new[]
            {
                unsharing.DemandOf(status),
                _room.Consider(status.Donation.Id, GetDemand(status, drain), pace),
            })
            .OfType<ReleaseDemand>()];
        unlisted.Update(demands, isClockSuspect ? null : clock.Now.UnixMs);
        demands = [.. demands.Select(unlisted.KeepCatalogued).Where(demand => !demand.From.IsEmpty)];
        if (!demands.IsEmpty || !_demanded.IsEmpty) inbox.Post(new CoreInput.ReleaseDemanded(demands));
        _demanded = demands;
    }

    private ReleaseDemand? GetDemand(DonationStatus status, DrainOrder? drain) =>
        ReleaseDemands.Of(status, table.SpareBytesIn(status.Donation.Id), drain, table.HeldIn) is { } demand
            ? demand with { DeadlineUnixMs = store.Deadlines.ToUnixMs(demand.DeadlineUnixMs) } : null;

    /// <summary>Updates <see cref="FolderMark.Handover"/>. Call it before listings are reconciled.</summary>
    public void MarkHandovers()
    {
        var returning = store.Donations.List().Where(d => d.Returning).Select(d => (Guid?)d.Id).ToHashSet();
        var marks = store.Models.Marks;
        var marked = marks.List(FolderMark.Handover).ToHashSet();
        foreach (var (_, custody) in table.Models)
        {
            var (key, isReturning) = (custody.LocalKey, returning.Contains(custody.Donation));
            if (!isReturning && marked.Contains(key)) marks.Clear(key, FolderMark.Handover);
            if (isReturning && custody.Listing == ListingState.Catalogued && !marked.Contains(key))
                marks.Set(key, FolderMark.Handover);
        }
    }

    /// <summary>Removes the returning donations that are empty.</summary>
    public async Task EndAsync(ImmutableArray<DonationStatus> donations, Pace pace, CancellationToken stopping)
    {
        foreach (var status in donations.Where(s => !s.Donation.Returning))
            warnings.End(new CustodyWarnings.LeftBehind(status.Donation.Path));
        foreach (var status in donations.Where(s => s.State == DonationState.Returning))
            await EndAsync(status.Donation, pace, stopping);
    }

    /// <summary>
    /// Deletes a returning donation's incomplete data immediately, and removes the donation once it is empty.
    /// </summary>
    private async Task EndAsync(Donation donation, Pace pace, CancellationToken stopping)
    {
        foreach (var custody in table.Models.Values.Where(c => c.Donation == donation.Id && c.IsShared))
            if (trash.IsEmpty(custody))
                await trash.RemoveFolderAsync(custody, stopping);
        var left = await LeaveBehindAsync(donation, pace, stopping);
        if (table.Models.Values.Any(c => c.Donation == donation.Id) || !ledger.Forget(donation.Id)) return;
        if (left.Count == 0) LogReturned(donation.Path);
        else WarnOfLeft(donation.Path, left);
    }

    /// <summary>
    /// Abandons the models that no peer can take over, once nothing else is in the donation, and returns their
    /// descriptions. The condition must hold for a while, because entries arrive with the first records after startup.
    /// </summary>
    private async Task<List<string>> LeaveBehindAsync(Donation donation, Pace pace, CancellationToken stopping)
    {
        var here = locals.In(donation.Id);
        if (here.Count == 0 || !await AreDroppedAsync(here, stopping) || here.Any(m => MustWaitFor(donation, m)))
        {
            _onlyDropped.Remove(donation.Id);
            return [];
        }
        var now = clock.Now.MonotonicMs;
        _onlyDropped.TryAdd(donation.Id, now);
        if (now - _onlyDropped[donation.Id] < pace.StartupQuietMs) return [];
        _onlyDropped.Remove(donation.Id);
        List<string> left = [];
        foreach (var local in here) left.Add(await LeaveBehindAsync(local, stopping));
        return left;
    }

    private Task<bool> AreDroppedAsync(IReadOnlyList<LocalModel> here, CancellationToken stopping)
    {
        // Incomplete slices cannot be handed over either.
        var models = here.Where(m => ServedElsewhere(m) is null)
            .Where(m => !m.Verified.IsEmpty || store.Models.Marks.GetPartial(m.Key).IsEmpty)
            .Select(m => m.Key.Model).ToList();
        return inbox.AskAsync(core => models.All(model => core?.View?.Find(model) is null), stopping);
    }

    /// <summary>
    /// Returns this node's replica in another folder if it has all of this folder's slices; otherwise null.
    /// </summary>
    private ModelCustody? ServedElsewhere(LocalModel local) =>
        table.Models.TryGetValue(local.Key.Model, out var custody) && custody.LocalKey != local.Key
        && local.Verified.Slices.All(custody.Held.Contains) ? custody : null;

    /// <summary>Whether the return must wait for a model's trash, a deadline, running work or the owner.</summary>
    private bool MustWaitFor(Donation donation, LocalModel local)
    {
        if (store.Models.Marks.Has(local.Key, FolderMark.Delete)) return true;
        if (!table.Models.TryGetValue(local.Key.Model, out var custody) || custody.LocalKey != local.Key) return false;
        if (custody.IsBusy || custody.SeeksStrays) return true;
        if (custody.Held.IsEmpty && custody.Doubted.IsEmpty) return store.Trash.List().Any(t => t.Key == local.Key);
        return donation.DeadlineMs is not null
            || custody.Listing != ListingState.Local && store.Models.Marks.Has(local.Key, FolderMark.Handover);
    }

    /// <summary>
    /// Retracts a model from the network, then removes it from the engine and the store. No files are touched.
    /// </summary>
    private async Task<string> LeaveBehindAsync(LocalModel local, CancellationToken stopping)
    {
        if (ServedElsewhere(local) is { } served)
        {
            locals.Forget(local.Key);
            return $"{served.Entry.Model} in {local.Key.Folder} (served from {served.LocalKey.Folder})";
        }
        var name = local.Key.Model.ToString();
        holdings.PublishDropped(local.Key.Model);
        if (table.Models.TryGetValue(local.Key.Model, out var custody) && custody.LocalKey == local.Key)
        {
            name = custody.Entry.Model;
            await torrents.LeaveAsync(custody, stopping);
        }
        locals.Forget(local.Key);
        return $"{name} in {local.Key.Folder} (no longer in the catalogue)";
    }

    private void WarnOfLeft(string path, List<string> left)
    {
        var more = left.Count > MaxNamed ? $", and {left.Count - MaxNamed} more" : "";
        var named = string.Join(", ", left.Take(MaxNamed)) + more;
        warnings.Set(new CustodyWarnings.LeftBehind(path),
            $"{path} was given back, but it has files that no other node can take over, so they were not deleted: " +
            $"{named}",
            $"They may be the last copy: `weightswarm ls --from {ShellText.Word(path)}` lists them, and `weightswarm " +
            $"donate SIZE {ShellText.Word(path)}` makes this node manage them again");
        LogLeft(path, named);
    }

    [LoggerMessage(2080, LogLevel.Information, "{Path} is given back: this node no longer stores anything there")]
    private partial void LogReturned(string path);

    [LoggerMessage(2081, LogLevel.Warning, "{Path} is given back; these files remain there: {Models}")]
    private partial void LogLeft(string path, string models);
}
