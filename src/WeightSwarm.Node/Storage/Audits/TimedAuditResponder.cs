using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>
/// Answers timed audit challenges from other holders of a slice: reads and hashes the requested byte ranges, and signs
/// the hash. Has its own queue, so it does not delay ordinary proofs of possession.
/// </summary>
internal sealed partial class TimedAuditResponder(
    ReplicaTable replica, SwarmHandle swarm, WorkPauseGate gate, NodeKey key, Clock clock,
    ILogger<TimedAuditResponder> log)
    : AuditResponderLoop<TimedAuditChallenge>(maxQueued: 8)
{
    private readonly TimedAuditRateLimiter _budget = new(clock.Time);

    private sealed record LocalSliceStatus(NetworkId Network, bool Held, bool PeerHolds);

    protected override TimedAuditChallenge? Parse(Challenge message) => TimedAuditChallenge.Read(message);

    protected override void OnRejected(TimedAuditChallenge challenge, NodeId peer) =>
        LogBusy(peer.ShortId, challenge.Slice);

    protected override async Task<Answer?> AnswerAsync(
        TimedAuditChallenge challenge, NodeId peer, CancellationToken stopping)
    {
        var snapshot = await swarm.QueryAsync(
            core => core is null || !core.Nodes.ContainsKey(peer) ? null : new LocalSliceStatus(
            core.Network, core.Held.TryGetValue(challenge.Model, out var held) && held.Contains(challenge.Slice),
            core.View?.Find(challenge.Model)?.Holders
                .Any(h => h.Node == peer && h.Verified.Contains(challenge.Slice)) ?? false), stopping);
        if (snapshot is null) return null;
        if (!snapshot.Held || !replica.GetSliceState(challenge.Model, challenge.Slice).Held)
            return TimedAuditAnswerCodec.Create(key, snapshot.Network, challenge, AnswerState.NotHeld, null);
        // A peer that does not hold the slice cannot check the hash, so read nothing for it.
        var hash = snapshot.PeerHolds && !gate.IsPaused && _budget.TryTake(peer)
            ? ComputeHash(challenge, stopping) : null;
        if (hash is null) LogBusy(peer.ShortId, challenge.Slice);
        return TimedAuditAnswerCodec.Create(
            key, snapshot.Network, challenge, hash is null ? AnswerState.Busy : AnswerState.Held, hash);
    }

    private Core.Common.Values.Hash256? ComputeHash(TimedAuditChallenge challenge, CancellationToken stopping)
    {
        if (replica.GetContent(challenge.Model) is not { } content) return null;
        var layout = SliceMerkleLeafMap.Create(content.Metainfo, content.Entry.PiecesPerSlice);
        var runs = HashChallengeRangeSelector.Select(
            layout, challenge.Nonce, challenge.Model, challenge.Slice, challenge.Spans);
        try
        {
            return AuditedRangeHasher.Compute(replica, challenge, layout, runs, stopping);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogNotReadable(content.Entry.Model, challenge.Slice, e.Message);
            return null;
        }
    }

    [LoggerMessage(
        3030, LogLevel.Debug,
        "Ignoring a timed audit of slice {Slice} from {Peer}: this node is busy or the rate limit was reached")]
    private partial void LogBusy(string peer, int slice);

    [LoggerMessage(3031, LogLevel.Warning, "{Model}: cannot hash slice {Slice}: {Problem}")]
    private partial void LogNotReadable(string model, int slice, string problem);
}
