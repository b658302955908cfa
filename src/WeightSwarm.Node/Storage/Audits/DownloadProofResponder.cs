using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Torrent;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>
/// Answers challenges to prove download progress on slices that this node is fetching: reads the requested Merkle leaf
/// and signs the response. The torrent engine may have verified a piece that it has not written yet, so each proof is
/// checked first and never sent if it is invalid.
/// </summary>
internal sealed partial class DownloadProofResponder(
    ReplicaTable replica, TorrentEngineHost engine, SwarmHandle swarm, WorkPauseGate gate, NodeKey key,
    Clock clock, ILogger<DownloadProofResponder> log)
    : AuditResponderLoop<DownloadProofChallenge>(maxQueued: 256)
{
    private readonly ChallengeRateLimiter _budget = new(clock.Time);

    protected override DownloadProofChallenge? Parse(Challenge message) => DownloadProofChallenge.Read(message);

    protected override bool TryAdmit(DownloadProofChallenge challenge, NodeId peer) => _budget.TryTake(peer);

    protected override void OnRejected(DownloadProofChallenge challenge, NodeId peer) =>
        LogBusy(peer.ShortId, challenge.Slice);

    protected override async Task<Answer?> AnswerAsync(
        DownloadProofChallenge challenge, NodeId peer, CancellationToken stopping)
    {
        var network = await swarm.QueryAsync(
            core => core?.Nodes.ContainsKey(peer) == true ? core.Network : (NetworkId?)null, stopping);
        if (network is null) return null;
        var (state, proof) = await ProveAsync(challenge, stopping);
        if (state == AnswerState.Busy) LogBusy(peer.ShortId, challenge.Slice);
        return DownloadProofAnswerCodec.Create(key, network.Value, challenge, state, proof);
    }

    private async Task<(AnswerState State, MerkleLeafProof? Proof)> ProveAsync(
        DownloadProofChallenge challenge, CancellationToken stopping)
    {
        if (replica.GetContent(challenge.Model) is not { } content) return (AnswerState.NotHeld, null);
        var layout = SliceMerkleLeafMap.Create(content.Metainfo, content.Entry.PiecesPerSlice);
        if (challenge.SelectLeaf(layout) is not { } place
            || !replica.HasPiece(challenge.Model, layout.GetPieceIndex(place)))
            return (AnswerState.NotHeld, null);
        if (gate.IsPaused) return (AnswerState.Busy, null);
        try
        {
            if (TryBuildProof(challenge, content, layout, place) is { } proof) return (AnswerState.Held, proof);
            await engine.Engine.FlushAsync(replica.GetTorrentKey(challenge.Model), stopping);
            proof = TryBuildProof(challenge, content, layout, place);
            return proof is null ? (AnswerState.Busy, null) : (AnswerState.Held, proof);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or TorrentEngineException)
        {
            LogNotReadable(content.Entry.Model, challenge.Slice, e.Message);
            return (AnswerState.Busy, null);
        }
    }

    /// <summary>Builds the challenged leaf's Merkle proof; null if the engine has not written its piece yet.</summary>
    private MerkleLeafProof? TryBuildProof(
        DownloadProofChallenge challenge, ValidatedModelMetadata content, SliceMerkleLeafMap layout,
        MerkleLeafPosition place)
    {
        try
        {
            var piece = replica.ReadPiece(challenge.Model, layout.GetPieceIndex(place));
            var proof = PossessionProof.Prove(content.Metainfo, layout, place, piece);
            return PossessionProof.FindFault(layout, [place], [proof]) is null ? proof : null;
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException or EndOfStreamException)
        {
            // The file has not been written yet, or not up to this offset.
            return null;
        }
    }

    [LoggerMessage(3050, LogLevel.Debug, "Too busy to answer {Peer}'s progress check of slice {Slice}")]
    private partial void LogBusy(string peer, int slice);

    [LoggerMessage(3051, LogLevel.Warning,
        "{Model}: cannot answer a peer's check of the download progress of slice {Slice}: {Problem}")]
    private partial void LogNotReadable(string model, int slice, string problem);
}
