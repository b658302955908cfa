using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Handles <c>donate</c>, <c>donations</c> and <c>drain</c>.</summary>
internal sealed class DonationVerbs(
    SwarmInbox inbox, Clock clock, NetworkService network, DonationLedger ledger, CustodyTable table, NodeStore store,
    FetchQueue custody, DiskTakeOver takeOver)
{
    private const ulong LongestDeadlineS = 10L * 365 * 86_400;
    private const uint WholeShare = 10_000;
    private const long Megabyte = 1_000_000;

    public async Task<DonationsReply> DonateAsync(DonateRequest request, CancellationToken cancellation)
    {
        var sandbox = ServiceSandbox.Look();
        var bytes = request.Share == 0 ? (long)Math.Min(request.Bytes, long.MaxValue) : BytesOf(request);
        if (bytes > 0 && sandbox.WhyNotLasting(request.Path) is { } passing)
            throw ControlException.NotWritable(passing);
        if (request.TakeOver && (bytes == 0 || request.DeadlineS > 0))
            throw ControlException.Usage(
                "bad-take-over", "--take-over keeps all models in the folder: give a size above 0, and no --deadline");
        // The replica manager must know which withdrawals preceded this request.
        if (bytes == 0) await custody.ReconcileAsync().WaitAsync(cancellation);
        List<string> warnings = [];
        var result = request.TakeOver ? await takeOver.RunAsync(bytes, request.Path, warnings, cancellation)
            : ledger.Donate(bytes, request.Path, DeadlineIn(request.DeadlineS));
        if (result.Accepted)
        {
            var reply = await DonationsAsync(cancellation);
            if (result.Warning.Length > 0) reply.Warnings.Add(result.Warning);
            reply.Warnings.AddRange(warnings);
            if (request.TakeOver && result.Outcome == DonateOutcome.Created)
                reply.Notes.Add($"{result.Message}. Its models count once they are verified: see `weightswarm ls`");
            if (bytes > 0)
                reply.Notes.AddRange(await inbox.AskAsync(core => CompanyNotes.Of(core?.View), cancellation));
            return reply;
        }
        // A folder hidden by the sandbox causes misleading errors (too small, wrong owner, missing), so check that
        // first.
        var isKnown = result.Outcome is DonateOutcome.Away or DonateOutcome.Overlaps
            or DonateOutcome.SmallerThanContents || result.Outcome == DonateOutcome.NotFound && !request.TakeOver;
        if (!isKnown && Path.IsPathRooted(request.Path) && sandbox.WhyNotWritable(request.Path) is { } barred)
            throw ControlException.NotWritable(barred);
        throw DonationReplies.Refusal(result);
    }

    public Task<DonationsReply> DonationsAsync(DonationsRequest request, CancellationToken cancellation) =>
        DonationsAsync(cancellation);

    public async Task<DrainReply> DrainAsync(DrainRequest request, CancellationToken cancellation)
    {
        if (network.Network is null) throw SwarmInbox.NoNetwork();
        var known = store.Drain.Get();
        if (request.Action == DrainAction.Start)
            network.Drain(new DrainOrder(known?.SinceMs ?? clock.Now.UnixMs, DeadlineIn(request.DeadlineS)));
        else if (request.Action == DrainAction.Cancel && known is not null) network.Drain(null);
        // A second cancel restores the slices that were still moving to the trash during the first.
        var back = request.Action == DrainAction.Cancel ? await custody.EndDrainAsync().WaitAsync(cancellation) : 0;
        var reply = await DrainReplyAsync(cancellation);
        reply.SlicesBack = (uint)back;
        return reply;
    }

    /// <summary>Lists the current state of every donation.</summary>
    public IEnumerable<DonationInfo> Look() => ledger.Look().Select(status =>
    {
        var donation = status.Donation with { DeadlineMs = store.Deadlines.ToUnixMs(status.Donation.DeadlineMs) };
        return DonationReplies.Of(status with { Donation = donation }, table);
    });

    /// <summary>Converts a share of the free space to bytes, rounded down to whole megabytes for readability.</summary>
    private long BytesOf(DonateRequest request)
    {
        if (request.Share > WholeShare)
            throw ControlException.Usage(
                "bad-share", $"a share of {request.Share} ten-thousandths is more than all the free space");
        var free = ledger.FreeFor(request.Path);
        var bytes = (long)((Int128)free * request.Share / WholeShare) / Megabyte * Megabyte;
        // The contents of a folder that is taken over come on top of the share, since they are not free space.
        if (request.TakeOver && ledger.Find(request.Path) is null)
        {
            var path = TakeOverCandidate.Locate(request.Path.Length == 0 ? ledger.DefaultPath : request.Path);
            var used = DonationFolder.CountBytes(path, CancellationToken.None);
            bytes = Math.Max(used, (bytes + used) / Megabyte * Megabyte);
        }
        if (bytes > 0) return bytes;
        var folder = request.Path.Length == 0 ? "the default folder" : request.Path;
        throw new ControlException(
            ControlExit.NoSpace, "no-room", $"nothing can be donated in {folder}: all free space on its volume is " +
            $"reserved or already donated. Free some space there, or choose another disk");
    }

    private async Task<DonationsReply> DonationsAsync(CancellationToken cancellation)
    {
        var reply = new DonationsReply();
        reply.Donations.AddRange(Look());
        reply.Releases.AddRange(await inbox.AskAsync(ReleaseReplies.Of, cancellation));
        reply.Releases.AddRange(ReleaseReplies.ListUnlisted(table));
        reply.Trash.AddRange(await TrashAsync(cancellation));
        return reply;
    }

    private async Task<DrainReply> DrainReplyAsync(CancellationToken cancellation)
    {
        var (order, shown) = (store.Drain.Get(), await DonationsAsync(cancellation));
        var reply = new DrainReply
        {
            Draining = order is not null,
            SinceMs = (ulong)(order?.SinceMs ?? 0),
            DeadlineMs = (ulong)(store.Deadlines.ToUnixMs(order?.DeadlineMs) ?? 0),
            SlicesLeft = (uint)shown.Donations.Sum(d => d.SlicesHeld),
            BytesLeft = (ulong)shown.Donations.Sum(d => (long)d.BytesHeld),
            SlicesInPlace = (uint)table.CountInPlace(),
        };
        reply.Donations.AddRange(shown.Donations);
        reply.Releases.AddRange(shown.Releases);
        reply.Trash.AddRange(shown.Trash);
        return reply;
    }

    private async Task<IEnumerable<TrashInfo>> TrashAsync(CancellationToken cancellation)
    {
        var trashMs = await inbox.AskAsync(core => (core?.Charter?.Policy.Pace ?? Pace.Real).TrashMs, cancellation);
        return store.Trash.List()
            .Select(item => item with { TrashedMs = store.Deadlines.ToUnixMs(item.TrashedMs)!.Value })
            .GroupBy(item => (item.Key, item.Reason))
            .Select(group => ReleaseReplies.OfTrash([.. group], table.ContentOf(group.Key.Key.Model)?.Entry, trashMs));
    }

    private long? DeadlineIn(ulong seconds)
    {
        if (seconds > LongestDeadlineS)
            throw ControlException.Usage(
                "bad-deadline", $"a deadline of {seconds} seconds exceeds the limit of ten years");
        return seconds == 0 ? null : store.Deadlines.StartTimer() + (long)seconds * 1000;
    }
}
