namespace WeightSwarm.Node.State.Store;

/// <summary>Records that the owner accepts having only one copy of the models in a network. Thread-safe.</summary>
internal sealed class SingleCopyAcknowledgementStore(Database database)
{
    internal const string Key = "single_copy_network";

    public bool IsSetFor(NetworkId network) => database.Read(session => session.GetMetaText(Key)) == network.ToString();

    /// <summary>
    /// Durably records the one network for which the owner accepts having no redundancy; null for none.
    /// </summary>
    public void Save(NetworkId? network) => database.SetMeta(Key, network?.ToString());
}
