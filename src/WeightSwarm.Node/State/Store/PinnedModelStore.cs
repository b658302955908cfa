namespace WeightSwarm.Node.State.Store;

/// <summary>Stores the pinned models, which this node must keep in full at its owner's request. Thread-safe.</summary>
public sealed class PinnedModelStore(Database database)
{
    /// <summary>The prefix of the <c>meta</c> keys, which a model id follows.</summary>
    internal const string Prefix = "pinned:";

    /// <summary>Returns the ids of the pinned models.</summary>
    public ImmutableSortedSet<Hash256> List() => [.. database.ListMetaModels(Prefix)];

    /// <summary>Durably sets whether this node must keep a complete copy of the model. Idempotent.</summary>
    public void Set(Hash256 model, bool isPinned) => database.SetMeta(Prefix + model, isPinned ? 1 : null);
}
