namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Stores how long each donation folder's volume has had less free space than the amount reserved for its owner.
/// Thread-safe.
/// </summary>
internal sealed class LowDiskSpaceDurationStore(Database database)
{
    private const string Prefix = "short_for_ms:";

    /// <summary>
    /// Returns how long a donation's volume has been short of free space, in milliseconds of daemon uptime; 0 if it is
    /// not.
    /// </summary>
    public long Get(Guid donation) => database.Read(session => session.GetMeta(Prefix + donation)) ?? 0;

    /// <summary>Saves how long a donation's volume has been short of free space; 0 ends the shortage.</summary>
    public void Save(Guid donation, long ms) =>
        database.Write(session => session.SetMeta(Prefix + donation, ms == 0 ? null : ms));
}
