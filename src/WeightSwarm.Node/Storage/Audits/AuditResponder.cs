using System.Threading.Channels;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>
/// Answers peers' challenges with signed proofs. Each kind has its own queue, and is answered one at a time because it
/// reads from disk. Challenges and responses use the gossip streams, so a node behind NAT can respond too.
/// </summary>
internal sealed partial class AuditResponder(
    SwarmHandle swarm, ReplicaTable table, SliceProver prover, NodeKey key, BandwidthLimiter bandwidth, Clock clock,
    ILogger<AuditResponder> log) : BackgroundLoop
{
    private readonly Channel<Pending> _possession = Channel.CreateBounded<Pending>(256);
    private readonly Channel<Pending> _progress = Channel.CreateBounded<Pending>(256);
    private readonly ChallengeRateLimiter _limiter = new(clock.Time, () => swarm.Timings);
    private readonly ChallengeRateLimiter _progressLimiter = new(clock.Time);

    /// <summary>A queued challenge. <c>AnswerAsync</c> returns null if the peer is not in this network.</summary>
    private sealed record Pending(NodeId Peer, Func<CancellationToken, Task<Answer?>> AnswerAsync, Action<Frame> Send);

    /// <summary>Queues a challenge, unless it is malformed, over the peer's rate limit or the queue is full.</summary>
    public void Serve(Challenge message, NodeId peer, Action<Frame> send)
    {
        if (!message.Parts.IsEmpty)
        {
            if (DownloadProofChallenge.Read(message) is { } progress)
                Enqueue(_progress, _progressLimiter.TryTake(peer), token => AnswerAsync(progress, peer, token));
        }
        else if (PossessionChallenge.Read(message) is { } leaves)
            Enqueue(_possession, _limiter.TryTake(peer, leaves.Leaves), token => AnswerAsync(leaves, peer, token));

        void Enqueue(Channel<Pending> queue, bool isAllowed, Func<CancellationToken, Task<Answer?>> answer)
        {
            if (!isAllowed || !queue.Writer.TryWrite(new Pending(peer, answer, send)))
                LogBusy(peer.ShortId, message.Slice);
        }
    }

    protected override Task ExecuteAsync(CancellationToken stopping) => Parallel.ForEachAsync(
        [_possession, _progress],
        new ParallelOptions { MaxDegreeOfParallelism = 2, CancellationToken = stopping }, AnswerAllAsync);

    private async ValueTask AnswerAllAsync(Channel<Pending> queue, CancellationToken stopping)
    {
        await foreach (var pending in queue.Reader.ReadAllAsync(stopping))
            await TryRunAsync(Name, () => SendAnswerAsync(pending, stopping), stopping);
    }

    private async Task SendAnswerAsync(Pending pending, CancellationToken stopping)
    {
        if (await pending.AnswerAsync(stopping) is { } answer) pending.Send(new Frame { Answer = answer });
        else LogNotMember(pending.Peer.ShortId);
    }

    private async Task<Answer?> AnswerAsync(PossessionChallenge challenge, NodeId peer, CancellationToken stopping)
    {
        // Read together, so that no deletion can start or end in between.
        var (status, ticketMs, isHandover) = await swarm.QueryAsync(
            core => core is null ? (null, 0, false) : (
                new SwarmStatus(core), core.GetReleaseTicketMs(challenge.Model, challenge.Slice),
                core.IsHandingOver(new ReplicaKey(peer, challenge.Model, challenge.Slice))),
            stopping);
        if (status?.Nodes.ContainsKey(peer) != true) return null;
        var (held, trash) = table.GetSliceState(challenge.Model, challenge.Slice);
        var proofs = held || trash ? prover.Prove(challenge) : [];
        // A slice that the core no longer advertises is not a replica, even if it has not reached the trash yet.
        var state = proofs is null ? AnswerState.Busy
            : held && IsAdvertised(status, challenge.Model, challenge.Slice) ? AnswerState.Held
            : held || trash ? AnswerState.Trash : AnswerState.NotHeld;
        if (isHandover && held && table.Models.TryGetValue(challenge.Model, out var replica)
            && _limiter.TryRefundHandover(peer, challenge, replica.Entry.GetPieceRange(challenge.Slice).Count))
            await WaitForUploadLimitAsync(challenge, stopping);
        return PossessionChallengeAnswer.Create(key, status.Network, challenge, state, proofs ?? [], ticketMs);
    }

    /// <summary>
    /// Slows a handover's proofs to the owner's upload limit. The wait is short enough that the challenges which a
    /// peer has open do not time out.
    /// </summary>
    private async Task WaitForUploadLimitAsync(PossessionChallenge challenge, CancellationToken stopping)
    {
        if (bandwidth.GetCurrentDecision().Limits.Up is not (> 0 and var limit)) return;
        var leafMs = Math.Min(1000L * PieceLength.LeafBytes / limit, swarm.Timings.ProofValidityMs / 200);
        await Task.Delay(TimeSpan.FromMilliseconds(challenge.Leaves * leafMs), clock.Time, stopping);
    }

    private async Task<Answer?> AnswerAsync(DownloadProofChallenge challenge, NodeId peer, CancellationToken stopping)
    {
        if (swarm.Current is not { } status || !status.Nodes.ContainsKey(peer)) return null;
        var (state, proof) = await prover.ProveAsync(challenge, stopping);
        if (state == AnswerState.Busy) LogBusy(peer.ShortId, challenge.Slice);
        return DownloadProofAnswerCodec.Create(key, status.Network, challenge, state, proof);
    }

    private static bool IsAdvertised(SwarmStatus status, Hash256 model, int slice) =>
        status.Held.TryGetValue(model, out var held) && held.Contains(slice);

    [LoggerMessage(3001, LogLevel.Debug,
        "Not proving slice {Slice} to {Peer}: this node is busy or the rate limit was reached")]
    private partial void LogBusy(string peer, long slice);

    [LoggerMessage(3002, LogLevel.Debug, "Ignoring an audit challenge from {Peer}, which is not in this network")]
    private partial void LogNotMember(string peer);
}
