using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Torrent;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>
/// Reads from disk the data that answers a challenge. Thread-safe.
/// </summary>
internal sealed partial class SliceProver(
    ReplicaTable table, ReplicaWorkQueue queue, TorrentEngineHost host, WorkPauseGate gate, ILogger<SliceProver> log)
{
    /// <summary>Builds a Merkle proof for each challenged leaf, or returns null if the files cannot be read.</summary>
    public List<MerkleLeafProof>? Prove(PossessionChallenge challenge)
    {
        if (gate.IsPaused || !table.Models.TryGetValue(challenge.Model, out var replica)) return null;
        var content = replica.Content;
        var layout = SliceMerkleLeafMap.Create(content.Metainfo, content.Entry.PiecesPerSlice);
        try
        {
            var places = ChallengeLeafSelector.Select(
                layout, challenge.Nonce, challenge.Model, challenge.Slice, challenge.Leaves);
            var proofs = places.Select(place => PossessionProof.Prove(
                content.Metainfo, layout, place,
                table.ReadPiece(challenge.Model, layout.GetPieceIndex(place)))).ToList();
            // The challenger does not report its verdict, so check the proofs here too.
            if (proofs.Count > 0 && PossessionProof.FindFault(layout, places, proofs) is not null)
                queue.ReportFailedAudit(replica, challenge.Slice);
            return proofs;
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            LogNotReadable(content.Entry.Model, challenge.Slice, e.Message);
            if (e is not (PieceHashesUnavailableException or VolumeNotRespondingException)
                && Disk.Classify(e) != DiskError.TooManyOpenFiles
                && Disk.Classify(e) != DiskError.Locked)
                queue.ReportFailedAudit(replica, challenge.Slice);
            return null;
        }
    }

    /// <summary>
    /// Proves the progress of a fetch. The torrent engine may have verified a piece that it has not written yet, so the
    /// proof is checked first and never returned if it is invalid.
    /// </summary>
    public async Task<(AnswerState State, MerkleLeafProof? Proof)> ProveAsync(
        DownloadProofChallenge challenge, CancellationToken stopping)
    {
        if (table.GetContent(challenge.Model) is not { } content) return (AnswerState.NotHeld, null);
        var layout = SliceMerkleLeafMap.Create(content.Metainfo, content.Entry.PiecesPerSlice);
        if (challenge.SelectLeaf(layout) is not { } place
            || !table.HasPiece(challenge.Model, layout.GetPieceIndex(place)))
            return (AnswerState.NotHeld, null);
        if (gate.IsPaused) return (AnswerState.Busy, null);
        try
        {
            if (TryBuildProof(challenge, content, layout, place) is { } proof) return (AnswerState.Held, proof);
            await host.Engine.FlushAsync(table.GetTorrentKey(challenge.Model), stopping);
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
        DownloadProofChallenge challenge, ModelContent content, SliceMerkleLeafMap layout,
        MerkleLeafPosition place)
    {
        try
        {
            var piece = table.ReadPiece(challenge.Model, layout.GetPieceIndex(place));
            var proof = PossessionProof.Prove(content.Metainfo, layout, place, piece);
            return PossessionProof.FindFault(layout, [place], [proof]) is null ? proof : null;
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException or EndOfStreamException)
        {
            // The file has not been written yet, or not up to this offset.
            return null;
        }
    }

    [LoggerMessage(3003, LogLevel.Warning, "{Model}: cannot read slice {Slice} for a peer's audit: {Problem}")]
    private partial void LogNotReadable(string model, int slice, string problem);
}
