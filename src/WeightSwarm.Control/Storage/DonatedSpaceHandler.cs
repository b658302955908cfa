using WeightSwarm.Control.Networks;
using WeightSwarm.Control.Server;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Storage;

/// <summary>Handles <c>donate</c>.</summary>
public sealed class DonatedSpaceHandler(
    SwarmHandle swarm, DonationReporter reporter, DonationLedger ledger, NodeStore store,
    OrphanedDonationImporter importer, IReplicaOperations operations, NetworkMembershipService network,
    FormerCopyService formerCopies) : IControlHandler
{
    private const ulong MaxDeadlineS = 10L * 365 * 86_400;
    private const uint FullShare = 10_000;
    private const long Megabyte = 1_000_000;

    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs => [new("Donate", DonateAsync)];

    /// <summary>Donates a folder, changes its size, or ends the donation if the size is 0.</summary>
    public async Task<DonationsReply> DonateAsync(DonateRequest request, CancellationToken cancellation)
    {
        var sandbox = ServiceSandbox.Detect();
        var bytes = request.Share == 0 ? (long)Math.Min(request.Bytes, long.MaxValue) : ComputeShareBytes(request);
        if (bytes > 0) CheckSurvivesRestart(request.Path, sandbox);
        if (request.TakeOver && (bytes == 0 || request.DeadlineS > 0))
            throw new CommandException(
                ErrorCode.BadTakeOver,
                "--take-over reuses another node's donated folder and keeps all its models, so it " +
                "requires a size above 0 and cannot be used with --deadline, which is for donating less");
        if (bytes > 0 && !request.TakeOver) await importer.CheckNotUsedByCloneAsync(request.Path, cancellation);

        var deadline = ComputeDeadline(store, request.DeadlineS);
        var erased = bytes == 0 && request.Erase.Count > 0 && ledger.Find(request.Path) is not null
            ? await formerCopies.EraseAsync(request.Path, request.Erase, cancellation) : null;
        List<string> warnings = [];
        var result = request.TakeOver ? await importer.RunAsync(bytes, request.Path, warnings, cancellation)
            : await operations.ChangeDonationAsync(bytes, request.Path, deadline).WaitAsync(cancellation);
        // A folder that was already being emptied stops being donated as soon as its last model is erased.
        var hasEnded = erased is not null && result.Outcome == DonateOutcome.NotFound;
        if (!result.Accepted && !hasEnded) throw CreateError(request, result, sandbox);

        if (bytes == 0) store.Values.DonationDeclined.Save(true);
        var takesOverOwnFolder = request.TakeOver && result.Outcome != DonateOutcome.Created;
        if (takesOverOwnFolder && ledger.Find(request.Path) is { } own)
            await operations.GiveUpPoolFilesAsync(own.Id).WaitAsync(cancellation);
        var reply = await CreateReplyAsync(request, bytes, result, warnings, cancellation);
        if (erased is not null) reply.Notes.Insert(0, erased);
        return reply;
    }

    /// <summary>
    /// Converts the requested percentage of the volume's free space to bytes, rounded down to whole megabytes.
    /// </summary>
    public long ComputeShareBytes(DonateRequest request)
    {
        if (request.Share > FullShare)
            throw new CommandException(
                ErrorCode.BadShare,
                $"cannot donate {request.Share / 100}.{request.Share % 100:00} % of the free space: use at most 100 %");
        var free = ledger.GetMaxQuota(request.Path);
        var bytes = (long)((Int128)free * request.Share / FullShare) / Megabyte * Megabyte;
        // The contents of a folder that is taken over come on top of the share, since they are not free space.
        if (request.TakeOver && ledger.Find(request.Path) is null)
        {
            var path = ExistingDonation.Locate(request.Path.Length == 0 ? ledger.DefaultPath : request.Path);
            var used = DonationStructure.CountBytes(path, CancellationToken.None);
            bytes = Math.Max(used, (bytes + used) / Megabyte * Megabyte);
        }
        if (bytes > 0) return bytes;
        // A folder that the sandbox hides seems to have no space.
        if (Path.IsPathRooted(request.Path) && ledger.Find(request.Path) is null
            && ServiceSandbox.Detect().ExplainNotWritable(request.Path) is { } notWritable)
            throw new CommandException(ErrorCode.NotWritable, notWritable);
        var folder = request.Path.Length == 0 ? "the default folder" : request.Path;
        throw new CommandException(
            ErrorCode.NoRoom,
            $"nothing can be donated in {folder}: all free space on its volume is " +
            "reserved or already donated. Free some space there, or choose another disk");
    }

    /// <summary>Converts <c>--deadline</c> to the time at which it ends; null for 0, which means none.</summary>
    internal static long? ComputeDeadline(NodeStore store, ulong seconds)
    {
        if (seconds > MaxDeadlineS)
            throw new CommandException(
                ErrorCode.BadDeadline, $"a deadline of {seconds} seconds exceeds the limit of ten years");
        return seconds == 0 ? null : store.Deadlines.StartTimer() + (long)seconds * 1000;
    }

    /// <summary>Rejects a folder that the daemon would lose, or could no longer write to, after a restart.</summary>
    private void CheckSurvivesRestart(string path, ServiceSandbox sandbox)
    {
        if (sandbox.ExplainNotPersistent(path) is { } notPersistent)
            throw new CommandException(ErrorCode.NotWritable, notPersistent);
        var isNewToService = ServiceSandbox.IsService && ledger.Find(path) is null;
        if (isNewToService && sandbox.ExplainWritableUntilRestart(path) is { } notGranted)
            throw new CommandException(ErrorCode.NotWritable, notGranted);
    }

    private async Task<DonationsReply> CreateReplyAsync(
        DonateRequest request, long bytes, DonateResult result, List<string> warnings, CancellationToken cancellation)
    {
        var reply = await reporter.ReportAsync(
            bytes == 0 && request.DeadlineS == 0 ? new() { FormerCopiesIn = request.Path } : new(), cancellation);
        if (result.Warning.Length > 0) reply.Warnings.Add(result.Warning);
        reply.Warnings.AddRange(warnings);
        if (request.TakeOver && result.Outcome == DonateOutcome.Created)
            reply.Notes.Add(
                $"{result.Message}. Its parts count as copies once they are verified: see `weightswarm ls`");
        if (result.Outcome is DonateOutcome.Forgotten or DonateOutcome.Moved) reply.Notes.Add(result.Message);
        var view = await swarm.GetViewAsync(cancellation);
        if (bytes > 0) reply.Notes.AddRange(FailureDomainWarnings.Build(view, network.IsFounder));
        var leaving = operations.Handovers.Where(each => each.Folder == result.Donation?.Path);
        if (view is not null && request.DeadlineS == 0)
            reply.Scarce.AddRange(
                reporter.CreateExplainer(view).ListScarce([.. leaving.Select(each => (each.Model, each.Slice))]));
        return reply;
    }

    private static CommandException CreateError(DonateRequest request, DonateResult result, ServiceSandbox sandbox)
    {
        // A folder that the sandbox hides causes misleading errors: too small, wrong owner or missing.
        var mayBeHidden = result.Outcome switch
        {
            DonateOutcome.Unavailable or DonateOutcome.Overlaps or DonateOutcome.SmallerThanContents => false,
            DonateOutcome.NotFound => request.TakeOver,
            _ => true,
        };
        if (mayBeHidden && Path.IsPathRooted(request.Path) && sandbox.ExplainNotWritable(request.Path) is { } reason)
            return new CommandException(ErrorCode.NotWritable, reason);
        return new CommandException(GetErrorCode(result.Outcome), result.Message);
    }

    private static ErrorCode GetErrorCode(DonateOutcome outcome) => outcome switch
    {
        DonateOutcome.NotFound => ErrorCode.NoSuchDonation,
        DonateOutcome.BadPath => ErrorCode.BadPath,
        DonateOutcome.TooLargeForVolume => ErrorCode.TooLarge,
        DonateOutcome.SmallerThanContents => ErrorCode.TooSmall,
        DonateOutcome.NotOnVolume => ErrorCode.NotOnVolume,
        DonateOutcome.NotWritable or DonateOutcome.Unavailable => ErrorCode.NotWritable,
        _ => ErrorCode.Refused,
    };
}
