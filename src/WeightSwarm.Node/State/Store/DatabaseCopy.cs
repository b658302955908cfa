using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.State.Store;

/// <summary>The copy of the database that a damaged one is replaced by.</summary>
internal static class DatabaseCopy
{
    private const long SpareBytes = 64 << 20;

    /// <summary>Makes a new copy beside the old one, and replaces that only by a sound one.</summary>
    /// <exception cref="StoreCorruptException">The database itself is damaged.</exception>
    /// <exception cref="StoreException">There is no room, or the disk refuses.</exception>
    internal static void Save(Database database, CancellationToken cancellation)
    {
        var (path, unfinished) = (database.FilePath, database.FilePath + DatabaseRescue.UnfinishedSuffix);
        try
        {
            DatabaseRescue.Delete(unfinished);
            RefuseTightVolume(path);
            database.CopyTo(unfinished, cancellation);
            CheckCopy(path, unfinished);
            Durable.FlushFile(unfinished);
            File.Move(unfinished, path + DatabaseRescue.CopySuffix, overwrite: true);
            Durable.FlushFolder(Path.GetDirectoryName(path)!);
        }
        catch (Exception e) when (e is IOException and not StoreException or UnauthorizedAccessException)
        {
            throw new StoreException($"the copy of {path} cannot be written: {e.Message}", e);
        }
        finally
        {
            DatabaseRescue.Delete(unfinished);
        }
    }

    /// <summary>A page that was damaged on the disk is damaged in the copy: then it is the database that must
    /// go.</summary>
    private static void CheckCopy(string path, string copy)
    {
        try
        {
            DatabaseCheck.VersionOf(copy);
        }
        catch (StoreCorruptException e)
        {
            DatabaseCheck.VersionOf(path);
            throw new StoreException($"the copy of {path} is not what was written: {e.Detail}", e);
        }
    }

    /// <summary>The last room of the volume is for the database itself.</summary>
    private static void RefuseTightVolume(string path)
    {
        var needed = new FileInfo(path).Length + SpareBytes;
        var free = Posix.SpaceOf(Path.GetDirectoryName(path)!).Free;
        if (free < needed) throw new IOException($"the volume has {free} bytes free, and {needed} are needed");
    }
}
