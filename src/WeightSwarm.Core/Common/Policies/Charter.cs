using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Common.Policies;

/// <summary>A network's rules, signed by its founder. The founder and the listed keys may add models.</summary>
public sealed record Charter(string Name, ImmutableArray<Curator> Curators, Policy Policy)
{
    /// <summary>
    /// Whether the key was allowed to add this model to the catalogue at the given time. The founder always is, and is
    /// not checked here. Pass the time at which the entry was signed: entries stay valid when the key's permission
    /// expires, but not when the key is removed from the network rules.
    /// </summary>
    public bool IsCurator(NodeId key, string model, long unixMs) => FindCurator(key) is { } curator &&
        !curator.IsExpiredAt(unixMs) && model.StartsWith(curator.Scope, StringComparison.Ordinal);

    /// <summary>Returns the curator (a key allowed to add models) with this id, or null.</summary>
    public Curator? FindCurator(NodeId key) => Curators.FirstOrDefault(c => c.Key == key);
}

/// <summary>A key that the network's founder has authorised to add models to the catalogue.</summary>
/// <param name="PublicKey">SubjectPublicKeyInfo (DER), 91 bytes.</param>
/// <param name="ExpiresMs">Expiry time in Unix milliseconds; 0 for never.</param>
/// <param name="Scope">Prefix of the model names it may add; empty for all.</param>
/// <param name="BudgetBytes">Maximum total size of its active entries; 0 for no limit.</param>
public sealed record Curator(ImmutableArray<byte> PublicKey, long ExpiresMs, string Scope, long BudgetBytes)
{
    /// <summary>The key's id.</summary>
    public NodeId Key { get; } = NodeId.FromPublicKey(PublicKey.AsSpan());

    /// <summary>Whether this key's permission to add models has expired at a time in Unix milliseconds.</summary>
    public bool IsExpiredAt(long unixMs) => ExpiresMs != 0 && ExpiresMs <= unixMs;
}
