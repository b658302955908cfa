using WeightSwarm.Export.Endpoint;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Streaming;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Export.Gateway;

/// <summary>Gets a verified piece for the gateway, from this node's own replica or from holders. Thread-safe.</summary>
public sealed class GatewayPieceLoader(
    IReadOnlyReplicaTable table, HolderPieceFetcher fetcher, PieceDamageReporter damage)
{
    /// <summary>Returns this node's replica of the model if it has the piece; otherwise null.</summary>
    internal IReadOnlyReplica? FindReplica(ModelContent content, int piece) =>
        table.FindShared(content.Entry) is { } replica && replica[replica.Entry.GetSliceIndex(piece)] == SliceState.Held
            ? replica : null;

    /// <summary>Verifies a piece in place. Returns null if it is damaged, and has it repaired.</summary>
    internal async Task<VerifiedPiece?> OpenAsync(
        IReadOnlyReplica replica, ModelContent content, int piece, CancellationToken cancellation)
    {
        var source = replica.GetSource(replica.Entry.GetSliceIndex(piece));
        var verified = await VerifiedPiece.OpenAsync(source, content.Metainfo, piece);
        if (verified is null && FindReplica(content, piece) == replica)
            await damage.ReportAsync(replica, piece, cancellation);
        return verified;
    }

    /// <summary>Downloads a piece to a new file; null if no holder supplies it now.</summary>
    /// <exception cref="IOException">The file cannot be written.</exception>
    internal async Task<VerifiedPiece?> DownloadAsync(
        ModelContent content, PieceRequest request, string path, CancellationToken cancellation)
    {
        // The file is opened for each block, because a thousand pieces may be waiting for their turn.
        var leaves = await fetcher.FetchAsync(content, request, Write, cancellation);
        return leaves is null ? null : new VerifiedPiece(Disk.Of(Path.GetDirectoryName(path)!), path, 0, leaves);

        void Write(int offset, ReadOnlySpan<byte> block)
        {
            using var file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
            RandomAccess.Write(file, block, offset);
        }
    }
}
