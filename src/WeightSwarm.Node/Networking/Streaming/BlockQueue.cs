using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Node.Networking.Streaming;

/// <summary>
/// The blocks that visitors want of one model. Visitors take turns, and so do the requests of each. Every holder pulls
/// blocks at its own speed, starting with those that are overdue at another. Does no network I/O. Thread-safe.
/// </summary>
internal sealed class BlockQueue(int piecesPerSlice, TimeProvider time)
{
    // A holder that has become slower must not keep new visitors waiting behind its old requests.
    private static readonly TimeSpan _cancelAge = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly List<PieceDemand> _demands = [];
    private readonly Dictionary<NodeId, HolderPipeline> _holders = [];
    private readonly Dictionary<int, List<HolderPipeline>> _bySlice = [];
    private long _turns;

    /// <summary>Set when a wanted slice has no connected holder, or block hashes are wanted.</summary>
    public WakeSignal Changed { get; } = new();

    public bool HasDemands
    {
        get
        {
            lock (_lock) return _demands.Count > 0;
        }
    }

    public PieceDemand Add(IPAddress visitor)
    {
        var demand = new PieceDemand(this, visitor);
        lock (_lock) _demands.Add(demand);
        return demand;
    }

    public void Remove(PieceDemand demand)
    {
        lock (_lock) _demands.Remove(demand);
    }

    /// <inheritdoc cref="PieceDemand.Update"/>
    public void Update(PieceDemand demand, IReadOnlyList<PieceDownload> pieces, int offset)
    {
        lock (_lock)
        {
            if (!demand.Pieces.Take(1).SequenceEqual(pieces.Take(1))) demand.AskedForLeaves = null;
            (demand.Pieces, demand.Offset) = (pieces, offset);
            if (pieces.Any(piece => piece.IsPending && !GetHolders(piece).Exists(holder => holder.IsConnected)))
                Changed.Set();
            foreach (var holder in _holders.Values) holder.Wake.Set();
        }
    }

    /// <inheritdoc cref="PieceDemand.HasSource"/>
    public bool HasSource(PieceDemand demand)
    {
        lock (_lock)
        {
            if (demand.Pieces is not [var piece, ..] || !_bySlice.ContainsKey(GetSlice(piece))) return true;
            return GetHolders(piece).Exists(holder => !holder.HasFailed && piece.Accepts(holder));
        }
    }

    public List<int> ListWantedSlices()
    {
        lock (_lock) return [.. ListWantedPieces().Select(GetSlice).Distinct()];
    }

    /// <summary>Replaces the nodes that can send a slice, and returns their pipelines.</summary>
    public IReadOnlyList<HolderPipeline> SetHolders(int slice, IReadOnlyList<NodeId> nodes)
    {
        lock (_lock)
        {
            foreach (var node in nodes)
                if (!_holders.ContainsKey(node)) _holders[node] = new HolderPipeline(node, time);
            return _bySlice[slice] = [.. nodes.Select(node => _holders[node])];
        }
    }

    /// <summary>Whether a holder has a wanted piece; with <paramref name="alone"/>, one that no other sends.</summary>
    public bool Needs(HolderPipeline holder, bool alone = false)
    {
        lock (_lock)
            return ListWantedPieces().Select(GetHolders).Where(holders => holders.Contains(holder))
                .Any(holders => !alone || !holders.Exists(other => other != holder && other.IsConnected));
    }

    /// <summary>Fills a connected holder's window. Returns the requests to send, and those to cancel.</summary>
    public List<BlockRequest> Pull(HolderPipeline holder)
    {
        lock (_lock)
        {
            holder.IsConnected = true;
            var messages = holder.InFlight.Values
                .Where(request => !request.IsCancelled && time.GetElapsedTime(request.SentAt) > _cancelAge).ToList();
            foreach (var request in messages) request.IsCancelled = true;
            var space = holder.GetWindow() - holder.InFlight.Count;
            // Both sequences claim each block as they yield it.
            messages.AddRange(ClaimOverdue(holder).Concat(ClaimInTurn(holder)).Take(space));
            return messages;
        }
    }

    /// <summary>Handles a holder's block or rejection.</summary>
    /// <exception cref="InvalidDataException">The block was not requested, or has the wrong size.</exception>
    public void OnAnswer(HolderPipeline holder, PeerMessage message)
    {
        BlockRequest? request;
        lock (_lock) request = holder.InFlight.GetValueOrDefault(message.Block);
        if (request is null) throw new InvalidDataException("the block was not requested");
        var isBlock = message.Kind == PeerMessageKind.Block;
        if (isBlock) request.Download.Add(holder, message.Block.Offset, message.Data.Span);
        lock (_lock)
        {
            if (isBlock) holder.OnArrived(request);
            else if (!request.IsCancelled) request.Download.OnRejected(holder);
            Release(holder, request);
            if (holder.InFlight.Count <= holder.GetWindow() * 3 / 4) holder.Wake.Set();
        }
    }

    /// <summary>Returns a holder's unanswered requests to the queue.</summary>
    public void OnDisconnected(HolderPipeline holder, bool hasFailed)
    {
        lock (_lock)
        {
            foreach (var request in holder.InFlight.Values.ToList()) Release(holder, request);
            foreach (var demand in _demands) demand.AskedForLeaves?.Remove(holder.Id);
            (holder.IsConnected, holder.HasFailed) = (false, hasFailed);
        }
    }

    /// <inheritdoc cref="PieceDemand.RequestLeaves"/>
    public void RequestLeaves(PieceDemand demand)
    {
        lock (_lock)
        {
            if (demand.AskedForLeaves is not null) return;
            demand.AskedForLeaves = [];
        }
        Changed.Set();
    }

    /// <summary>
    /// Returns the pieces whose block hashes a holder is to be asked for. Each has received its reader's first block,
    /// so that the holders' rate limits also bound the traffic in hashes.
    /// </summary>
    public List<PieceDownload> PullLeafRequests(HolderPipeline holder, int maxPieces)
    {
        var pieces = new List<PieceDownload>();
        lock (_lock)
            foreach (var demand in _demands)
            {
                if (demand is not { AskedForLeaves: { } asked, Pieces: [{ Leaves: null } piece, ..] }) continue;
                if (pieces.Count == maxPieces || !CanSend(holder, piece) || !piece.HasArrived(demand.Offset)) continue;
                if (asked.Add(holder.Id) && !pieces.Contains(piece)) pieces.Add(piece);
            }
        return pieces;
    }

    /// <summary>Lists the connected holders in the order in which to ask them for block hashes.</summary>
    public List<HolderPipeline> ListLeafSources()
    {
        lock (_lock)
        {
            var connected = _holders.Values.Where(holder => holder.IsConnected);
            return [.. connected.OrderBy(holder => holder.LacksLeaves).ThenByDescending(holder => holder.GetWindow())];
        }
    }

    private IEnumerable<BlockRequest> ClaimOverdue(HolderPipeline holder)
    {
        var overdue = _holders.Values.Where(other => other != holder).SelectMany(other => other.InFlight.Values)
            .Where(request => !request.IsRepeated && time.GetElapsedTime(request.SentAt) > holder.OverdueAge);
        foreach (var request in overdue.OrderBy(request => request.SentAt))
        {
            var (piece, offset) = (request.Download, request.Block.Offset);
            if (piece.HasArrived(offset) || !CanSend(holder, piece)) continue;
            if (TryClaim(holder, piece, offset) is not { } repeated) continue;
            request.IsRepeated = true;
            yield return repeated;
        }
    }

    private IEnumerable<BlockRequest> ClaimInTurn(HolderPipeline holder)
    {
        var visitors = new Queue<Queue<PieceDemand>>(_demands.OrderBy(demand => demand.Turn)
            .GroupBy(demand => demand.Visitor).OrderBy(demands => demands.Last().Turn)
            .Select(demands => new Queue<PieceDemand>(demands)));
        while (visitors.TryDequeue(out var demands))
            while (demands.TryDequeue(out var demand))
            {
                if (TryClaimNext(holder, demand) is not { } request) continue;
                demand.Turn = ++_turns;
                demands.Enqueue(demand);
                visitors.Enqueue(demands);
                yield return request;
                break;
            }
    }

    private BlockRequest? TryClaimNext(HolderPipeline holder, PieceDemand demand)
    {
        foreach (var (index, piece) in demand.Pieces.Index())
            if (CanSend(holder, piece) && piece.FindUnclaimed(index == 0 ? demand.Offset : 0) is { } offset)
                return TryClaim(holder, piece, offset);
        return null;
    }

    private BlockRequest? TryClaim(HolderPipeline holder, PieceDownload piece, int offset)
    {
        var request = new BlockRequest(piece, offset, time.GetTimestamp());
        // A stopped download of the same piece may have asked for the block.
        if (!holder.InFlight.TryAdd(request.Block, request)) return null;
        piece.Claim(offset);
        return request;
    }

    private void Release(HolderPipeline holder, BlockRequest request)
    {
        holder.InFlight.Remove(request.Block);
        request.Download.Unclaim(request.Block.Offset);
        if (request.Download.HasArrived(request.Block.Offset)) return;
        // If this request repeated another, that one is overdue again.
        foreach (var other in _holders.Values) other.InFlight.GetValueOrDefault(request.Block)?.IsRepeated = false;
    }

    private bool CanSend(HolderPipeline holder, PieceDownload piece) =>
        piece.IsPending && GetHolders(piece).Contains(holder) && piece.Accepts(holder);

    private IEnumerable<PieceDownload> ListWantedPieces() =>
        _demands.SelectMany(demand => demand.Pieces).Where(piece => piece.IsPending);

    private List<HolderPipeline> GetHolders(PieceDownload piece) => _bySlice.GetValueOrDefault(GetSlice(piece)) ?? [];

    private int GetSlice(PieceDownload piece) => piece.Piece / piecesPerSlice;
}
