namespace WeightSwarm.Core.Gossip;

/// <summary>Caches the number of overlay links, and recounts only after a link changes.</summary>
internal sealed class LinkCount
{
    private bool _isStale;

    /// <summary>Links that both sides want.</summary>
    public int Active { get; private set; }

    /// <summary>Links that this node wants among its six neighbours.</summary>
    public int Requested { get; private set; }

    /// <summary>Invalidates the counts after a stream closes.</summary>
    public void Invalidate() => _isStale = true;

    /// <summary>Invalidates the counts if a link flag changes.</summary>
    /// <returns>The flag's new value.</returns>
    public bool Track(bool before, bool after)
    {
        _isStale |= before != after;
        return after;
    }

    /// <summary>Recounts if necessary and returns this instance.</summary>
    public LinkCount Refresh(Session[] all)
    {
        if (!_isStale) return this;
        (_isStale, Active, Requested) = (false, 0, 0);
        foreach (var session in all)
        {
            if (session.Active) Active++;
            if (session.WeWantLink && !session.ForBucket) Requested++;
        }
        return this;
    }
}
