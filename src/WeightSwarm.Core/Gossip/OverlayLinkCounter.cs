namespace WeightSwarm.Core.Gossip;

/// <summary>Caches the number of overlay links, and recounts only after a link changes.</summary>
internal sealed class OverlayLinkCounter
{
    private bool _isStale;

    /// <summary>Number of overlay links that both ends have agreed to.</summary>
    public int Active { get; private set; }

    /// <summary>Number of neighbour links that this node asked for, pending or accepted. The target is six.</summary>
    public int Requested { get; private set; }

    public void Invalidate() => _isStale = true;

    /// <summary>
    /// Invalidates the counts if a session flag changed. Returns the new value, for the flag's setter.
    /// </summary>
    public bool Track(bool before, bool after)
    {
        _isStale |= before != after;
        return after;
    }

    /// <summary>Recounts the links to gossip neighbours if any has changed, and returns this instance.</summary>
    public OverlayLinkCounter Refresh(GossipSession[] all)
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
