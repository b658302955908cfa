namespace WeightSwarm.Node.State.Store;

/// <summary>Stores the pinned models, which this node must keep in full at its owner's request. Thread-safe.</summary>
public sealed class PinnedModelStore(Database database)
{
    /// <summary>Returns the ids of the pinned models.</summary>
    public ImmutableSortedSet<Hash256> List() => [.. database.ListMetaModels(MetaKey.Pinned)];

    /// <summary>Durably sets whether this node must keep a complete copy of the model. Idempotent.</summary>
    public void Set(Hash256 model, bool isPinned) => database.SetMeta(MetaKey.Pinned.For(model), isPinned ? 1 : null);
}
