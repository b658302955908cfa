namespace WeightSwarm.Node.State.Store;

/// <summary>Records that the owner accepts having only one copy of the models in a network. Thread-safe.</summary>
internal sealed class SingleCopyAcknowledgementStore
{
    private const string Key = "single_copy_network";

    private readonly Database _database;

    internal SingleCopyAcknowledgementStore(Database database) => _database = database;

    public bool IsSetFor(NetworkId network) =>
        _database.Read(session => session.GetMetaText(Key)) == network.ToString();

    /// <summary>Durably replaces the acknowledgement; null removes it.</summary>
    public void Save(NetworkId? network) => _database.Write(session => session.SetMeta(Key, network?.ToString()));
}
