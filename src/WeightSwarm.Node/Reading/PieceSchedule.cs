using System.Numerics;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.Reading;

/// <summary>The next piece priorities and evictions for a buffer.</summary>
/// <param name="Priorities">Each piece's download priority: 0 (not wanted) to 7 (first).</param>
/// <param name="Dropped">The pieces to remove from the buffer.</param>
internal sealed record BufferPlan(byte[] Priorities, IReadOnlyList<int> Dropped);

/// <summary>
/// Decides which pieces of a model its buffer downloads, in which order, and which it drops. Not thread-safe.
/// </summary>
/// <remarks>
/// The reads divide three quarters of the buffer among their windows. The rest keeps delivered pieces, for a client
/// that resumes or that is a little behind another. The reads take turns, starting with the one that has waited
/// longest, so that each of a client's parallel downloads receives data before it times out.
/// </remarks>
internal sealed class PieceSchedule(int pieces, long pieceLength)
{
    private const int TopPriority = 7;

    // An origin gets one request for each run of pieces.
    private const long RunBytes = 16 << 20, MinRuns = 8;

    // A window that shrinks may waste what it has downloaded, so the first read of a client leaves room for others.
    private const int MinOrderedWindows = 3;

    // In the order of their last delivery.
    private readonly List<PieceDownloadWindow> _windows = [];

    // In the order of arrival.
    private readonly OrderedDictionary<int, bool> _buffered = [];
    private readonly HashSet<int> _dropped = [];

    public IReadOnlyList<PieceDownloadWindow> Windows => _windows;

    /// <summary>The pieces in the buffer.</summary>
    public ICollection<int> Buffered => _buffered.Keys;

    /// <summary>
    /// Whether the last plan wants a piece that was dropped. The engine never downloads a piece twice, so it must be
    /// given the torrent again: see <see cref="Restart"/>.
    /// </summary>
    public bool NeedsRestart { get; private set; }

    public void Add(PieceDownloadWindow window) => _windows.Add(window);

    public void Remove(PieceDownloadWindow window) => _windows.Remove(window);

    /// <summary>Records that a read has a piece, from the buffer or from a disk.</summary>
    public void Complete(PieceDownloadWindow window, int piece)
    {
        window.Complete(piece);
        if (_windows.Remove(window)) _windows.Add(window);
    }

    /// <summary>Lists the pieces that the engine has verified, and that have not been in the buffer.</summary>
    public List<int> ListArrived(bool[] verified) =>
    [
        .. Enumerable.Range(0, pieces)
            .Where(piece => verified[piece] && !_buffered.ContainsKey(piece) && !_dropped.Contains(piece)),
    ];

    /// <summary>Records that a piece can be read from the buffer.</summary>
    public void AddArrived(int piece) => _buffered.Add(piece, true);

    /// <summary>Returns the pieces that the engine has when it is given the torrent again.</summary>
    public bool[] Restart()
    {
        _dropped.Clear();
        NeedsRestart = false;
        return [.. Enumerable.Range(0, pieces).Select(_buffered.ContainsKey)];
    }

    /// <summary>Moves the windows. The buffered and the wanted pieces are then at most the capacity.</summary>
    /// <param name="capacity">The size of the buffer in pieces; at least 1.</param>
    /// <param name="sourceless">The slices without an online source.</param>
    public BufferPlan Plan(int capacity, SliceSet sourceless)
    {
        var wanted = ListWanted(capacity - capacity / 4, sourceless);
        var missing = wanted.FindAll(piece => !_buffered.ContainsKey(piece));
        NeedsRestart = missing.Exists(_dropped.Contains);

        // The engine has few priorities, so each covers twice as many pieces as the one above it.
        var priorities = new byte[pieces];
        foreach (var (place, piece) in missing.Index())
            priorities[piece] = (byte)Math.Max(1, TopPriority - BitOperations.Log2(2 * (uint)place + 1));

        var excess = _buffered.Count + missing.Count - capacity;
        List<int> dropped = excess <= 0 ? [] : [.. _buffered.Keys.Except(wanted).OrderBy(GetValue).Take(excess)];
        foreach (var piece in dropped) _buffered.Remove(piece);
        _dropped.UnionWith(dropped);
        return new(priorities, dropped);

        // The oldest go first. Of the pieces that a read has yet to reach, it reaches the highest last.
        int GetValue(int piece) => _windows.Exists(window => window.Needs(piece)) ? pieces - piece : 0;
    }

    /// <summary>Lists the pieces in the windows, the most urgent first.</summary>
    private List<int> ListWanted(int capacity, SliceSet sourceless)
    {
        foreach (var window in _windows)
        {
            var share = Math.Max(1, capacity / Math.Max(_windows.Count, window.IsInOrder ? MinOrderedWindows : 1));
            window.Fill(share, (int)Math.Max(1, Math.Min(RunBytes / pieceLength, share / MinRuns)), sourceless);
        }
        return
        [
            .. _windows.SelectMany(window => window.Active.Index().Where(piece => window.IsWanted(piece.Item)))
                .OrderBy(piece => piece.Index).Select(piece => piece.Item).Distinct().Take(capacity),
        ];
    }
}
