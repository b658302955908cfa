using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// A file beside the database that holds the highest record sequence number that may have been issued. A rebuilt or
/// restored database has too low a number, so this file prevents reuse.
/// </summary>
internal sealed class SequenceNumberFile(string path)
{
    private const int Digits = 19; // of the largest 64-bit integer

    /// <summary>
    /// Returns the stored number, below which any may be in use; 0 if the file is missing or invalid.
    /// </summary>
    internal long Read()
    {
        try
        {
            return File.Exists(path) && long.TryParse(
                Encoding.ASCII.GetString(Posix.ReadUnlocked(path, Digits)), NumberStyles.None,
                CultureInfo.InvariantCulture, out var mark) ? mark : 0;
        }
        catch (IOException)
        {
            return 0; // The database also has the number.
        }
    }

    /// <summary>Durably overwrites the number in place. The write fits in one sector, so it is atomic.</summary>
    /// <exception cref="NodeStoreException">The file cannot be written.</exception>
    internal void Write(long reserved)
    {
        try
        {
            using var file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
            var text = reserved.ToString($"D{Digits}", CultureInfo.InvariantCulture) + "\n";
            RandomAccess.Write(file, Encoding.ASCII.GetBytes(text), 0);
            RandomAccess.FlushToDisk(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new NodeStoreException(
                $"{path} cannot be written: {e.Message.TrimEnd('.')}. Check the free space and the permissions of " +
                "its folder", e);
        }
    }
}
