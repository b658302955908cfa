namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Stores how long each donated folder's volume has had less free space than is reserved for the owner. Thread-safe.
/// </summary>
internal sealed class SpaceShortageStore(Database database)
{
    private const string Prefix = "short_for_ms:";

    /// <summary>
    /// Returns how long the folder has lacked free space, in milliseconds of daemon uptime; 0 if it has enough.
    /// </summary>
    public long Get(Guid donation) => database.GetMeta(Prefix + donation) ?? 0;

    /// <summary>Saves how long the folder has lacked free space; 0 once it has enough again.</summary>
    public void Save(Guid donation, long ms) => database.SetMeta(Prefix + donation, ms == 0 ? null : ms);
}
