namespace WeightSwarm.Core.Announcing;

/// <summary>The load of announcements on a line and its router.</summary>
/// <param name="Bytes">The traffic in both directions, with IP and UDP headers.</param>
/// <param name="EntrySeconds">The sum of the times for which they occupy entries of the router's NAT table.</param>
public readonly record struct AnnounceCost(long Bytes, long EntrySeconds)
{
    // OpenWrt's timeouts for a single exchange and for a longer one. Linux's own are 30 s and 120 s.
    private const long ShortEntrySeconds = 60, LongEntrySeconds = 180;

    // At this price, the default limit pays for about 1,300 entries.
    private const long BytesPerEntrySecond = 5;

    /// <summary>The amount to charge to the limit: the traffic, or the price of the entries if that is more.</summary>
    public long Charge => Math.Max(Bytes, EntrySeconds * BytesPerEntrySecond);

    /// <summary>Returns the cost of asking some nodes, and announcing to <paramref name="told"/> of them.</summary>
    public static AnnounceCost Create(long bytes, int asked, int told) =>
        new(bytes, (asked - told) * ShortEntrySeconds + told * LongEntrySeconds);

    /// <summary>Returns the sum of two costs.</summary>
    public AnnounceCost Add(AnnounceCost other) => new(Bytes + other.Bytes, EntrySeconds + other.EntrySeconds);

    /// <summary>Returns this cost, multiplied by a fraction.</summary>
    public AnnounceCost Scale(long numerator, long denominator = 1) =>
        new(Bytes * numerator / denominator, EntrySeconds * numerator / denominator);
}
