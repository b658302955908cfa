using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Common.Policies;

/// <summary>The network rules, signed by the founder: the network's name, its curators and its policy.</summary>
public sealed record Charter(string Name, ImmutableArray<Curator> Curators, ReplicationPolicy Policy)
{
    /// <summary>The node that holds the founder's key; null if an older daemon signed the rules.</summary>
    public NodeId? FounderNode { get; init; }

    /// <summary>
    /// Whether the key was allowed to add this model to the catalogue at the time the entry was signed. Entries stay
    /// valid when the key expires, but not when it is removed from the network rules. The founder may always add
    /// models; callers check that separately.
    /// </summary>
    public bool IsCurator(NodeId key, string model, long unixMs) => FindCurator(key) is { } curator &&
        !curator.IsExpiredAt(unixMs) && model.StartsWith(curator.Scope, StringComparison.Ordinal);

    /// <summary>Returns the curator with this key id, or null.</summary>
    public Curator? FindCurator(NodeId key) => Curators.FirstOrDefault(c => c.Key == key);
}

/// <summary>A key that the network's founder has authorised to add models to the catalogue.</summary>
/// <param name="PublicKey">SubjectPublicKeyInfo (DER), 91 bytes.</param>
/// <param name="ExpiresMs">Expiry time in Unix milliseconds; 0 for never.</param>
/// <param name="Scope">Prefix of the model names it may add; empty for all.</param>
/// <param name="BudgetBytes">Maximum total size of its active entries; 0 for no limit.</param>
public sealed record Curator(ImmutableArray<byte> PublicKey, long ExpiresMs, string Scope, long BudgetBytes)
{
    /// <summary>The curator's id: the SHA-256 of <see cref="PublicKey"/>.</summary>
    public NodeId Key { get; } = NodeId.FromPublicKey(PublicKey.AsSpan());

    /// <summary>Whether this key's permission to add models has expired at a time in Unix milliseconds.</summary>
    public bool IsExpiredAt(long unixMs) => ExpiresMs != 0 && ExpiresMs <= unixMs;
}
