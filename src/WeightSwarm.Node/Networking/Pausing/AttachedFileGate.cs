using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Pausing;

/// <summary>Thrown when a file cannot be fetched until this node or its holder resumes.</summary>
public sealed class TransferPausedException(string message)
    : CommandException(ErrorCode.Unavailable, message);

/// <summary>
/// Applies the pause, and so the monthly cap, to the files of attached commits. A paused node still exchanges a few
/// small ones with its peers, so that a chat template does not hold up a whole model. Thread-safe.
/// </summary>
public sealed class AttachedFileGate(WorkPauseGate gate, AttachedFileThrottle throttle, Clock clock)
{
    /// <summary>The size of the largest file that counts as small.</summary>
    public const int SmallFileBytes = 128 << 10;

    /// <summary>The allowance during a pause, for all peers and both directions. It refills in a day.</summary>
    internal const int AllowanceBytes = 1_000_000;

    // Covers the frames around a chunk, so that tiny chunks cannot multiply the allowance.
    private const int ChunkOverheadBytes = 256;

    private static readonly TokenBucketRate _rate = new(AllowanceBytes, AllowanceBytes * 1000L / 86_400);

    private readonly Lock _lock = new();
    private TokenBucket _allowance;

    /// <summary>Counts and limits a block from a hub or site.</summary>
    /// <exception cref="TransferPausedException">Downloads are paused.</exception>
    public async Task OnReceivedAsync(int bytes, CancellationToken cancellation)
    {
        await throttle.OnReceivedAsync(bytes, cancellation);
        CheckDownloads();
    }

    /// <summary>Throws <see cref="TransferPausedException"/> if downloads are paused.</summary>
    public void CheckDownloads()
    {
        if (gate.Fetches.Reasons is [var reason, ..])
            throw new TransferPausedException(
                $"the commit was not added, because downloads are paused {reason.Description}: {reason.Remedy}");
    }

    /// <summary>
    /// Admits a chunk of up to <paramref name="maxBytes"/> of a file to or from a peer, or returns null if the pause
    /// forbids it. Call the result with the bytes that were actually moved.
    /// </summary>
    internal Action<int>? TryAdmit(long fileBytes, int maxBytes)
    {
        if (!gate.IsPaused) return _ => { };
        if (fileBytes > SmallFileBytes) return null;
        lock (_lock)
            if (!_allowance.TryTake(_rate, maxBytes + ChunkOverheadBytes, clock.Now.MonotonicMs)) return null;
        return moved =>
        {
            lock (_lock) _allowance.Refund(Math.Max(0, maxBytes - moved));
        };
    }
}
