using System.Globalization;
using System.Text;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// A file beside the database with the highest sequence number that may have been handed out. A database that is made
/// anew, or from its copy, knows too low a number: with this one none is given a second time.
/// </summary>
internal sealed class SequenceMark(string path)
{
    private const int Digits = 19; // of the largest 64-bit integer

    /// <summary>Every number below it may have been handed out; 0 where no file says so.</summary>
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
            return 0; // The database has the number, too.
        }
    }

    /// <summary>Durable when it returns. Written in place: so few bytes reach the disk together, or not at
    /// all.</summary>
    /// <exception cref="StoreException">The file cannot be written.</exception>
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
            throw new StoreException(
                $"{path} cannot be written: {e.Message.TrimEnd('.')}. Check the free space and the permissions of " +
                "its folder", e);
        }
    }
}
