namespace WeightSwarm.Node.State.Store;

/// <summary>Stores the models of which the owner wants a whole copy on this node. Thread-safe.</summary>
internal sealed class PinnedModelStore(Database database)
{
    // The key prefix in the meta table.
    private const string Prefix = "pinned:";

    public ImmutableSortedSet<Hash256> List() =>
    [
        .. database.Read(session => session.Query(
            $"SELECT substr(key, {Prefix.Length + 1}) FROM meta WHERE key GLOB '{Prefix}*'", row => row.GetString(0)))
            .Select(text => Hash256.TryParseHex(text, out var model) ? model : default),
    ];

    /// <summary>Durably sets whether this node must keep a complete copy of the model. Idempotent.</summary>
    public void Set(Hash256 model, bool isPinned) =>
        database.Write(session => session.SetMeta(Prefix + model, isPinned ? 1 : null));
}
