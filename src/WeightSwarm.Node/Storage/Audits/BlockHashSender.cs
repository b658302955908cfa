using Google.Protobuf;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Networking.Tunnels;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>Computes block hashes from the stored pieces, because the engine keeps none. Thread-safe.</summary>
internal sealed class BlockHashSender(IReadOnlyReplicaTable table, WorkPauseGate gate, Clock clock) : IBlockHashSender
{
    // Serving outsiders must leave the disk time for everything else.
    private static readonly TimeSpan _readInterval = TimeSpan.FromMilliseconds(50), _timeout = TimeSpan.FromMinutes(1);

    private readonly AsyncLock _reading = new();

    public async Task SendAsync(TunnelRequest request, Stream tunnel, CancellationToken cancellation)
    {
        if (!Hash256.TryRead(request.Model.Span, out var model)
            || request.HashPieces.Count > IBlockHashSender.MaxPieces)
            throw new InvalidDataException("the request for block hashes is invalid");
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(_timeout);
        foreach (var piece in request.HashPieces)
        {
            var hashes = ByteString.CopyFrom(await ReadAsync(model, (int)piece, timeout.Token));
            await tunnel.WriteMessageAsync(new BlockHashes { Hashes = hashes }, timeout.Token);
        }
        // Closing first could reset the connection before the caller has read the replies.
        _ = await tunnel.ReadAsync(new byte[1], timeout.Token);
    }

    private async Task<byte[]> ReadAsync(Hash256 model, int piece, CancellationToken cancellation)
    {
        using var turn = await _reading.EnterAsync(cancellation);
        await Task.Delay(_readInterval, clock.Time, cancellation);
        if (gate.IsPaused || table.Find(model) is not { } replica) return [];
        if (piece < 0 || piece >= replica.Entry.Pieces) return [];
        var slice = replica.Entry.GetSliceIndex(piece);
        if (!table.GetSliceState(model, slice).Held) return [];
        var verified = await VerifiedPiece.OpenAsync(replica.GetSource(slice), replica.Content.Metainfo, piece);
        return verified?.Leaves ?? [];
    }
}
