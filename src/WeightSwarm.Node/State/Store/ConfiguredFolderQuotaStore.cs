namespace WeightSwarm.Node.State.Store;

/// <summary>
/// A donated folder's id and quota as set by the configuration file. If the current values differ, they were changed
/// through the CLI.
/// </summary>
internal sealed record ConfiguredFolderQuota(Guid Id, long Bytes);

/// <summary>
/// The quota that WEIGHTSWARM_DONATE last specified for a donated folder. While that quota is not yet applied,
/// <c>Superseded</c> is the one that a CLI command had set before, if any.
/// </summary>
internal sealed record QuotaFromEnvironment(long Bytes, long? Superseded);

/// <summary>Records which donated folders were set up by the configuration file. Thread-safe.</summary>
internal sealed class ConfiguredFolderQuotaStore(Database database)
{
    private const string Prefix = "configured-donation:", VariablePrefix = "donation-variable:";

    /// <summary>Returns what the configuration last applied to the folder at this path; null if nothing yet.</summary>
    public ConfiguredFolderQuota? Get(string path) =>
        database.Read(session => session.GetMetaText(Prefix + path))?.Split(' ') is { } parts
            ? new ConfiguredFolderQuota(Guid.Parse(parts[0]), long.Parse(parts[1], CultureInfo.InvariantCulture))
            : null;

    /// <summary>Durably records that the configuration file set up a donated folder.</summary>
    public void Save(string path, ConfiguredFolderQuota donation) =>
        database.SetMeta(Prefix + path, string.Create(CultureInfo.InvariantCulture, $"{donation.Id} {donation.Bytes}"));

    /// <summary>Returns the size that WEIGHTSWARM_DONATE last specified for a path; null if it never did.</summary>
    public QuotaFromEnvironment? GetVariable(string path) => database.Read(session =>
        session.GetMeta($"{VariablePrefix}size:{path}") is { } bytes
            ? new QuotaFromEnvironment(bytes, session.GetMeta($"{VariablePrefix}superseded:{path}")) : null);

    /// <summary>Durably records the size that WEIGHTSWARM_DONATE specifies for a path.</summary>
    public void SaveVariable(string path, QuotaFromEnvironment seen) => database.Write(session =>
        session.SetMeta($"{VariablePrefix}size:{path}", seen.Bytes)
        + session.SetMeta($"{VariablePrefix}superseded:{path}", seen.Superseded));
}
