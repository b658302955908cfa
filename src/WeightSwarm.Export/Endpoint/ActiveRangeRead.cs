using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Export.Endpoint;

/// <summary>
/// An HTTP client's read of a byte range. Protects the model slices it still needs from cache eviction until disposed.
/// </summary>
internal sealed class ActiveRangeRead : IDisposable
{
    private readonly SwarmHandle _swarm;

    public ActiveRangeRead(SwarmHandle swarm, ServedModelFile file, ByteRange range)
    {
        (_swarm, File) = (swarm, file);
        (FirstPiece, LastPiece) = (file.GetPieceAt(range.First), file.GetPieceAt(range.Last));
        Slices = new SliceReadRequest(Entry.ModelId, Entry.GetSliceIndex(FirstPiece), Entry.GetSliceIndex(LastPiece));
        swarm.Post(new CoreInput.SliceReadStarted(Slices));
    }

    public ServedModelFile File { get; }

    public CatalogueEntry Entry => File.Content.Entry;

    public int FirstPiece { get; }

    public int LastPiece { get; }

    /// <summary>The slices that the read still needs.</summary>
    public SliceReadRequest Slices { get; private set; }

    /// <summary>
    /// Records that the read has reached a piece, so that earlier model slices may be evicted from the cache. Without
    /// this, several half-finished reads could fill the donated space and deadlock.
    /// </summary>
    public void AdvanceTo(int piece)
    {
        var (before, first) = (Slices, Entry.GetSliceIndex(Math.Min(piece, LastPiece)));
        if (first == before.FirstSlice) return;
        Slices = before with { FirstSlice = first };
        _swarm.Post(new CoreInput.SliceReadStarted(Slices));
        _swarm.Post(new CoreInput.SliceReadEnded(before));
    }

    public void Dispose() => _swarm.Post(new CoreInput.SliceReadEnded(Slices));
}
