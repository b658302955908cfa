using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Server;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Storage;

/// <summary>Handles <c>donations</c>: the donated folders, the pending handovers and the trash.</summary>
public sealed class DonationReporter(
    SwarmHandle swarm, Clock clock, DonationLedger ledger, IReadOnlyReplicaTable table, NodeStore store,
    IReplicaOperations operations, NetworkMembershipService network, PortForwardingAdvice ports,
    FormerCopyService formerCopies, OneCopyConsents consents) : IControlHandler, IStatusSource
{
    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs => [new("Donations", ReportAsync)];

    /// <inheritdoc/>
    public Task AddStatusAsync(StatusReply reply, CancellationToken cancellation)
    {
        reply.Donations.AddRange(ListDonations());
        return Task.CompletedTask;
    }

    /// <summary>Describes the donated folders, using a recent state if a disk is slow.</summary>
    public IEnumerable<DonationInfo> ListDonations() => ledger.GetRecentStatus().Select(Map);

    /// <summary>Lists the copies that are waiting to be handed over, by donated folder.</summary>
    public async Task<ILookup<string, ReleaseInfo>> ListWaitingAsync(CancellationToken cancellation)
    {
        var folders = operations.Handovers.ToLookup(each => (each.Model, each.Slice), each => each.Folder);
        var (snapshot, releases) = await ReleaseReplyMapper.ReadAsync(swarm, cancellation);
        var waiting =
            from release in releases
            from folder in folders[(release.Model, release.Slice)]
            group release by folder into same
            from info in ReleaseReplyMapper.Map(same, snapshot?.View)
            select (Folder: same.Key, Info: info);
        return waiting.ToLookup(one => one.Folder, one => one.Info);
    }

    internal async Task<DonationsReply> ReportAsync(DonationsRequest request, CancellationToken cancellation)
    {
        var reply = await GetDonationsAsync(cancellation);
        if (request.HasFormerCopiesIn)
            reply.FormerCopies.Add(await formerCopies.ListAsync(request.FormerCopiesIn, cancellation));
        return reply;
    }

    private async Task<DonationsReply> GetDonationsAsync(CancellationToken cancellation)
    {
        var reply = new DonationsReply { DefaultPath = ledger.Find(path: null)?.Path ?? ledger.DefaultPath };
        reply.Donations.AddRange(ListDonations());
        var (snapshot, releases) = await ReleaseReplyMapper.ReadAsync(swarm, cancellation);
        var view = snapshot?.View;
        reply.Releases.AddRange(ReleaseReplyMapper.Map(releases, view));
        if (view is not null) reply.Advice.AddRange(CreateExplainer(view).ExplainReleases(releases, reply.Donations));
        reply.Releases.AddRange(ReleaseReplyMapper.ListUnlisted(table));
        reply.Trash.AddRange(ListTrash());
        // The preview outlasts a cancelled deadline by one poll.
        if (store.Values.Drain.Get()?.DeadlineMs is not null || reply.Donations.Any(each => each.DeadlineMs > 0))
            reply.Warnings.AddRange(operations.DeadlinePreview);
        return reply;
    }

    internal async Task<DrainReply> GetDrainAsync(CancellationToken cancellation)
    {
        var (drain, donations) = (store.Values.Drain.Get(), await GetDonationsAsync(cancellation));
        var view = await swarm.GetViewAsync(cancellation);
        List<string> advice = view is null ? [] : CreateExplainer(view).ExplainDrain(drain);
        var scarce = view is null || drain?.DeadlineMs is not null ? []
            : CreateExplainer(view).ListScarce([.. ModelBlockingDrain.ListDonated(view)]);
        return new DrainReply
        {
            Draining = drain is not null,
            SinceMs = (ulong)(drain?.SinceMs ?? 0),
            DeadlineMs = (ulong)(store.Deadlines.ToUnixMs(drain?.DeadlineMs) ?? 0),
            SlicesLeft = (uint)donations.Donations.Sum(d => d.SlicesHeld),
            BytesLeft = (ulong)donations.Donations.Sum(d => (long)d.BytesHeld),
            SlicesInPlace = (uint)table.CountInPlace(),
            Donations = { donations.Donations },
            Releases = { donations.Releases },
            Trash = { donations.Trash },
            Advice = { donations.Warnings, advice },
            Scarce = { scarce },
        };
    }

    internal BlockedDrainExplainer CreateExplainer(SwarmView view)
    {
        var isCurator = swarm.Current is { } status && AdviceContext.Curates(status, clock.Now);
        return new(view, clock.Now, new AdviceContext(network.IsFounder, ports.Text, isCurator), table)
        {
            MayLeaveOneCopy = consents.List(),
        };
    }

    private IEnumerable<TrashInfo> ListTrash()
    {
        var (donations, isDraining) = (store.Donations.List(), store.Values.Drain.Get() is not null);
        var labels = new ModelLabels(table.All.Select(replica => replica.Entry));
        return store.Trash.List()
            .Select(item => item with { TrashedMs = store.Deadlines.ToUnixMs(item.TrashedMs)!.Value })
            .GroupBy(item => (item.Key, item.Reason))
            .Select(group => ReleaseReplyMapper.MapTrash(
                [.. group], table.GetContent(group.Key.Key.Model)?.Entry, labels,
                group.All(IsDueNow) ? 0 : swarm.Timings.TrashMs));

        bool IsDueNow(TrashedSlice item) => !item.Unproven
            && table.Find(item.Key.Model) is { Listing: ListingState.Catalogued or ListingState.Local } replica
            && donations.Any(donation => Paths.IsWithin(item.Key.Folder, donation.Path)
                && TrashPolicy.IsWantedBack(item.Reason, replica.Listing, donation, isDraining));
    }

    private DonationInfo Map(DonationStatus status)
    {
        var (held, heldBytes, trash, trashBytes) = table.CountSlices(status.Donation.Id);
        return new DonationInfo
        {
            Path = status.Donation.Path,
            QuotaBytes = (ulong)status.Donation.QuotaBytes,
            PreviousQuotaBytes = (ulong)store.Donations.GetPreviousQuota(status.Donation.Id),
            ReserveBytes = (ulong)status.Donation.ReserveBytes,
            UsedBytes = (ulong)(status.UsedBytes + status.HistoryBytes),
            VolumeFreeBytes = (ulong)(status.VolumeFreeBytes - status.VolumeHistoryBytes),
            State = status.State.ToName(),
            Reason = status.Reason,
            Fault = status.Fault?.Description ?? "",
            DeadlineMs = (ulong)(store.Deadlines.ToUnixMs(status.Donation.DeadlineMs) ?? 0),
            SlicesHeld = (uint)held,
            BytesHeld = (ulong)heldBytes,
            SlicesTrash = (uint)trash,
            TrashBytes = (ulong)trashBytes,
        };
    }
}
