using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>Proves to peers that this node stores a slice, with signed Merkle leaves read from disk.</summary>
internal sealed partial class PossessionProofServer(
    ReplicaTable replica, ReplicaWorkQueue replicas, SwarmHandle swarm, WorkPauseGate gate, NodeKey key,
    Clock clock,
    ILogger<PossessionProofServer> log) : AuditResponderLoop<PossessionChallenge>(maxQueued: 256)
{
    private readonly ChallengeRateLimiter _budget = new(clock.Time);

    protected override PossessionChallenge? Parse(Challenge message) => PossessionChallenge.Read(message);

    protected override bool TryAdmit(PossessionChallenge challenge, NodeId peer) =>
        _budget.TryTake(peer, challenge.Leaves);

    protected override void OnRejected(PossessionChallenge challenge, NodeId peer) =>
        LogBusy(peer.ShortId, challenge.Slice);

    protected override async Task<Answer?> AnswerAsync(
        PossessionChallenge challenge, NodeId peer, CancellationToken stopping)
    {
        var snapshot = await swarm.QueryAsync(
            core => core is null || !core.Nodes.ContainsKey(peer) ? null : new LocalSliceStatus(
            core.Network, core.GetReleaseTicketMs(challenge.Model, challenge.Slice),
            core.Held.TryGetValue(challenge.Model, out var held) && held.Contains(challenge.Slice)), stopping);
        if (snapshot is null)
        {
            LogNotMember(peer.ShortId);
            return null;
        }
        var (held, trash) = replica.GetSliceState(challenge.Model, challenge.Slice);
        // A slice that the core no longer advertises is not a replica, even if it has not reached the trash yet.
        var state = held && snapshot.Advertised ? AnswerState.Held
            : held || trash ? AnswerState.Trash : AnswerState.NotHeld;
        IReadOnlyList<MerkleLeafProof> proofs = [];
        if (state != AnswerState.NotHeld && !gate.IsPaused && Prove(challenge) is { } proven) proofs = proven;
        else if (state != AnswerState.NotHeld) state = AnswerState.Busy;
        return PossessionChallengeAnswer.Create(key, snapshot.Network, challenge, state, proofs, snapshot.TicketMs);
    }

    private sealed record LocalSliceStatus(NetworkId Network, long TicketMs, bool Advertised);

    /// <summary>Builds a Merkle proof for each challenged leaf, or returns null if the files cannot be read.</summary>
    private List<MerkleLeafProof>? Prove(PossessionChallenge challenge)
    {
        if (!replica.Models.TryGetValue(challenge.Model, out var local)) return null;
        var content = local.Content;
        var layout = SliceMerkleLeafMap.Create(content.Metainfo, content.Entry.PiecesPerSlice);
        try
        {
            var places = ChallengeLeafSelector.Select(
                layout, challenge.Nonce, challenge.Model, challenge.Slice, challenge.Leaves);
            var proofs = places.Select(place => PossessionProof.Prove(
                content.Metainfo, layout, place,
                replica.ReadPiece(challenge.Model, layout.GetPieceIndex(place)))).ToList();
            // The challenger does not report its verdict, so check the proofs here too.
            if (proofs.Count > 0 && PossessionProof.FindFault(layout, places, proofs) is not null)
                replicas.ReportFailedAudit(local, challenge.Slice);
            return proofs;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogNotReadable(content.Entry.Model, challenge.Slice, e.Message);
            if (e is not (PieceHashesUnavailableException or VolumeNotRespondingException)
                && !DiskErrorClassifier.IsOutOfDescriptors(e)
                && !(e is IOException io && DiskErrorClassifier.IsLocked(io)))
                replicas.ReportFailedAudit(local, challenge.Slice);
            return null;
        }
    }

    [LoggerMessage(
        3001, LogLevel.Debug, "{Peer} sent too many audit challenges; ignoring the one for slice {Slice}")]
    private partial void LogBusy(string peer, int slice);

    [LoggerMessage(3002, LogLevel.Debug, "Ignoring an audit challenge from {Peer}, which is not in this network")]
    private partial void LogNotMember(string peer);

    [LoggerMessage(3003, LogLevel.Warning, "{Model}: cannot read slice {Slice} for a peer's audit: {Problem}")]
    private partial void LogNotReadable(string model, int slice, string problem);
}
