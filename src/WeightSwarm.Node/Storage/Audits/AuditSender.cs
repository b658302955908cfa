using System.Threading.Channels;
using Google.Protobuf;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>
/// Sends the challenges that the protocol state machine requests, and always reports the outcome to it. Each kind has
/// its own queue, so that unanswered challenges of one kind do not delay the others.
/// </summary>
internal sealed partial class AuditSender(
    PeerChallenger challenger, ICopyChallenger copies, SwarmHandle swarm, NodeStore store, CopyProofs proofs,
    DaemonOptions options, Clock clock, ILogger<AuditSender> log) : BackgroundLoop
{
    private const int MaxConcurrent = 16, MaxConcurrentProofs = 256, LeavesPerProof = 3;

    private static readonly TimeSpan _fullProofWait = TimeSpan.FromDays(1);

    private readonly Channel<Job> _audits = Channel.CreateUnbounded<Job>(), _proofs = Channel.CreateUnbounded<Job>();
    private readonly Channel<Job> _progress = Channel.CreateUnbounded<Job>();
    private readonly Channel<Job> _fullProofs = Channel.CreateUnbounded<Job>();

    /// <summary>A challenge, and the outcome to report after an error on this node.</summary>
    private sealed record Job(Func<CancellationToken, Task<CoreInput>> RunAsync, CoreInput Inconclusive);

    /// <summary>Queues a scheduled audit of a replica. A failure is kept as evidence.</summary>
    public void Enqueue(CoreOutput.AuditChallengeRequest request) => _audits.Writer.TryWrite(new Job(
        stopping => RunAsync(request, stopping),
        new CoreInput.AuditEnded(request.Copy, request.Nonce, StorageChallengeOutcome.Unknown, "")
        {
            WasSent = false,
        }));

    /// <summary>
    /// Queues a request for proof that a peer stores a slice, before this node deletes either its own replica of that
    /// slice, or other data to make space for fetching it.
    /// </summary>
    public void Enqueue(CoreOutput.PossessionChallengeRequest request) => _proofs.Writer.TryWrite(new Job(
        stopping => RunAsync(request, stopping),
        new CoreInput.PossessionChallengeEnded(
            request.Holder, request.Model, request.Slice, request.Nonce, StorageChallengeOutcome.Unknown, 0)));

    public void Enqueue(CoreOutput.StartFullProofRequest request) => _fullProofs.Writer.TryWrite(new Job(
        stopping => RunAsync(request, stopping), new CoreInput.FullProofEnded(request.Copy)));

    public void Enqueue(CoreOutput.DownloadProofChallengeRequest request) => _progress.Writer.TryWrite(new Job(
        stopping => RunAsync(request, stopping),
        new CoreInput.DownloadProofChallengeEnded(request.Claim, request.Nonce, StorageChallengeOutcome.Unknown)));

    protected override Task ExecuteAsync(CancellationToken stopping) => Parallel.ForEachAsync(
        [_audits, _proofs, _progress, _fullProofs],
        new ParallelOptions { MaxDegreeOfParallelism = 4, CancellationToken = stopping }, RunAllAsync);

    private async ValueTask RunAllAsync(Channel<Job> queue, CancellationToken stopping)
    {
        // The core paces the proofs for each holder, and they would expire while queued behind those for a holder that
        // does not answer.
        var limit = queue == _proofs || queue == _fullProofs ? MaxConcurrentProofs : MaxConcurrent;
        await Parallel.ForEachAsync(
            queue.Reader.ReadAllAsync(stopping),
            new ParallelOptions { MaxDegreeOfParallelism = limit, CancellationToken = stopping },
            RunJobAsync);
    }

    private async ValueTask RunJobAsync(Job job, CancellationToken stopping)
    {
        var outcome = job.Inconclusive;
        await TryRunAsync(Name, async () => outcome = await job.RunAsync(stopping), stopping);
        swarm.Post(outcome);
    }

    private async Task<CoreInput> RunAsync(CoreOutput.AuditChallengeRequest request, CancellationToken stopping)
    {
        var copy = request.Copy;
        var challenge = new PossessionChallenge(request.Nonce, copy.Model, copy.Slice, request.Leaves);
        var (verdict, answer, wasSent) = await challenger.ChallengeAsync(
            copy.Holder, challenge, GetAuditTimeout(request.TimeoutMs), stopping);
        if (verdict.Outcome is StorageChallengeOutcome.Failed or StorageChallengeOutcome.NotHeld && answer is not null)
            StoreEvidence(copy, challenge, verdict, answer);
        return new CoreInput.AuditEnded(copy, request.Nonce, verdict.Outcome, verdict.Fault) { WasSent = wasSent };
    }

    private async Task<CoreInput> RunAsync(CoreOutput.PossessionChallengeRequest request, CancellationToken stopping)
    {
        var copy = new ReplicaKey(request.Holder, request.Model, request.Slice);
        // The sample comes last, so that the answer has the holder's current ticket.
        var wait = TimeSpan.FromMilliseconds(request.TimeoutMs / 4);
        if (request.NeedsEveryPiece && await copies.ProvesEveryPieceAsync(copy, wait, stopping) != true)
            return new CoreInput.PossessionChallengeEnded(
                request.Holder, request.Model, request.Slice, request.Nonce, StorageChallengeOutcome.Unknown, 0);

        var challenge = new PossessionChallenge(request.Nonce, request.Model, request.Slice, LeavesPerProof);
        var (verdict, _, _) = await challenger.ChallengeAsync(
            request.Holder, challenge, TimeSpan.FromMilliseconds(request.TimeoutMs), stopping);
        if (verdict.Fault.Length > 0) LogNoProof(request.Holder.ShortId, request.Slice, verdict.Fault);
        if (verdict is { Outcome: StorageChallengeOutcome.Proven, TicketMs: 0 })
            proofs.Record(copy, isFull: request.NeedsEveryPiece);
        return new CoreInput.PossessionChallengeEnded(
            request.Holder, request.Model, request.Slice, request.Nonce, verdict.Outcome, verdict.TicketMs);
    }

    private async Task<CoreInput> RunAsync(CoreOutput.StartFullProofRequest request, CancellationToken stopping)
    {
        await copies.ProvesEveryPieceAsync(request.Copy, _fullProofWait, stopping);
        return new CoreInput.FullProofEnded(request.Copy);
    }

    private async Task<CoreInput> RunAsync(
        CoreOutput.DownloadProofChallengeRequest request, CancellationToken stopping)
    {
        var claim = request.Claim;
        var verdict = await challenger.ChallengeAsync(
            claim.Holder, new DownloadProofChallenge(request.Nonce, claim.Model, claim.Slice, request.Parts),
            GetAuditTimeout(request.TimeoutMs), stopping);
        if (verdict.Outcome == StorageChallengeOutcome.Failed)
            LogNoProgress(claim.Holder.ShortId, claim.Slice, claim.Model.ToString(), verdict.Fault);
        return new CoreInput.DownloadProofChallengeEnded(claim, request.Nonce, verdict.Outcome);
    }

    // Not for the proofs before a deletion, whose safety depends on their timeout.
    private TimeSpan GetAuditTimeout(long requestedMs) =>
        TimeSpan.FromMilliseconds(Math.Max(requestedMs, options.Test.ToleratedDelayMs));

    private void StoreEvidence(ReplicaKey copy, PossessionChallenge challenge, ChallengeVerdict verdict, Answer answer)
    {
        var fault = verdict.Fault.Length > 0 ? verdict.Fault : "the node denies holding the part";
        LogFault(copy.Holder.ShortId, copy.Model.ToString(), copy.Slice, fault);
        store.Audits.SaveEvidence(new FailedAuditEvidence(
            copy, clock.Now.UnixMs, fault, challenge.ToMessage().ToByteArray(), answer.ToByteArray()));
    }

    [LoggerMessage(3020, LogLevel.Warning, "{Holder} fails an audit of slice {Slice} of {Model}: {Fault}")]
    private partial void LogFault(string holder, string model, int slice, string fault);

    [LoggerMessage(3010, LogLevel.Information, "{Holder} gave no valid proof of possession for slice {Slice}: {Fault}")]
    private partial void LogNoProof(string holder, int slice, string fault);

    [LoggerMessage(3060, LogLevel.Warning,
        "{Claimant} claims to be fetching slice {Slice} of {Model} but sent an invalid proof of progress: {Fault}")]
    private partial void LogNoProgress(string claimant, int slice, string model, string fault);
}
