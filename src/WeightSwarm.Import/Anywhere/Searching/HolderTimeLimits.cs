namespace WeightSwarm.Import.Anywhere.Searching;

/// <summary>
/// Gives each address a short time at first, so that none holds up a search. One that needed more gets it from then on,
/// because it may be a slow home or a gateway. Thread-safe.
/// </summary>
internal sealed class HolderTimeLimits
{
    private static readonly TimeSpan _first = TimeSpan.FromSeconds(15), _later = TimeSpan.FromMinutes(2);

    private readonly Lock _lock = new();
    private readonly HashSet<IPEndPoint> _asking = [], _slow = [];

    public List<IPEndPoint> ListSlow()
    {
        lock (_lock) return [.. _slow];
    }

    /// <summary>Returns the time limit, or null if an earlier search is still asking the address.</summary>
    public TimeSpan? TryBegin(IPEndPoint address)
    {
        lock (_lock)
        {
            if (!_asking.Add(address)) return null;
            return _slow.Contains(address) ? _later : _first;
        }
    }

    /// <summary>Returns the status to report. An address is slow only once, so that it is waited for once.</summary>
    public HolderStatus End(IPEndPoint address, HolderStatus status)
    {
        lock (_lock)
        {
            _asking.Remove(address);
            if (status != HolderStatus.Slow) return status;
            return _slow.Count < HolderQueue.MaxKnown && _slow.Add(address) ? status : HolderStatus.Silent;
        }
    }
}
