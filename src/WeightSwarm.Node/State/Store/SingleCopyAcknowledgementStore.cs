namespace WeightSwarm.Node.State.Store;

/// <summary>Records that the owner accepts having only one or a few copies in a network. Thread-safe.</summary>
internal sealed class SingleCopyAcknowledgementStore(Database database)
{
    internal const string Key = "single_copy_network", FewCopiesKey = "few_copies";

    public bool IsSetFor(NetworkId network) => database.Read(session => session.GetMetaText(Key)) == network.ToString();

    /// <summary>
    /// Durably records the one network for which the owner accepts having no redundancy; null for none.
    /// </summary>
    public void Save(NetworkId? network) => database.SetMeta(Key, network?.ToString());

    /// <summary>Returns what <see cref="SaveFewCopies"/> recorded for this network, or null.</summary>
    public (int Nodes, int SingleCopyModels)? FindFewCopies(NetworkId network) =>
        database.Read(session => session.GetMetaText(FewCopiesKey))?.Split(' ') is [var id, var first, var second]
        && id == network.ToString() && int.TryParse(first, CultureInfo.InvariantCulture, out var nodes)
        && int.TryParse(second, CultureInfo.InvariantCulture, out var models) ? (nodes, models) : null;

    /// <summary>Durably records the size of the one small network that the owner accepts; null for none.</summary>
    public void SaveFewCopies(NetworkId network, (int Nodes, int SingleCopyModels)? accepted) => database.SetMeta(
        FewCopiesKey,
        accepted is var (nodes, models) ? FormattableString.Invariant($"{network} {nodes} {models}") : null);
}
