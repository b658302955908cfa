using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Streaming;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Export.Gateway;

/// <summary>A piece in the <see cref="GatewayPieceBuffer"/>, whose lock guards the mutable members.</summary>
internal sealed class BufferedPiece : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();

    public BufferedPiece(
        Hash256 model, int piece, long bytes, string path,
        Func<PieceRequest, CancellationToken, Task<VerifiedPiece?>> load)
    {
        (Key, Bytes, Path, Request, Node) = ((model, piece), bytes, path, new PieceRequest(piece), new(this));
        Loaded = LoadAsync(load);
    }

    public (Hash256 Model, int Piece) Key { get; }

    /// <summary>The size of the file at <see cref="Path"/>; 0 if the piece is read from this node's replica.</summary>
    public long Bytes { get; }

    public string Path { get; }

    public PieceRequest Request { get; }

    /// <summary>The piece; null if it could not be loaded.</summary>
    public Task<VerifiedPiece?> Loaded { get; }

    public bool HasFailed => Loaded is { IsCompletedSuccessfully: true, Result: null } or { IsFaulted: true };

    /// <summary>The piece's place among those without readers.</summary>
    public LinkedListNode<BufferedPiece> Node { get; }

    public int Readers { get; set; }

    public ITimer? Expiry { get; set; }

    /// <summary>Stops loading the piece. Its file is not written afterwards.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Expiry is not null) await Expiry.DisposeAsync();
        await _stop.CancelAsync();
        await Loaded;
        _stop.Dispose();
    }

    private async Task<VerifiedPiece?> LoadAsync(Func<PieceRequest, CancellationToken, Task<VerifiedPiece?>> load)
    {
        try
        {
            return await Task.Run(() => load(Request, _stop.Token));
        }
        catch (Exception e) when (Disk.IsError(e) || e is OperationCanceledException)
        {
            return null;
        }
    }
}
