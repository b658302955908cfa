namespace WeightSwarm.Control.Storage;

/// <summary>An override of a configured folder's size by the <c>donate</c> command.</summary>
/// <param name="Bytes">The size that it set; null for <see cref="None"/>. This value is stored.</param>
internal readonly record struct DonationOverride(long? Bytes)
{
    /// <summary>The configuration decides the size.</summary>
    public static DonationOverride None => new(Bytes: null);

    /// <summary>The owner has taken the folder back, or is doing so.</summary>
    public static DonationOverride Ended => new(Bytes: 0);

    /// <summary>The owner has chosen a size.</summary>
    public static DonationOverride Sized(long bytes) => new(bytes);

    public bool Contradicts(long configuredBytes) => this != None && Bytes != configuredBytes;
}
