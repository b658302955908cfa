using System.Globalization;

namespace WeightSwarm.Benchmarks.Idle;

/// <summary>An ext4 volume for one node's state. Its device counts all writes, including the journal.</summary>
internal sealed class StateDisk : IDisposable
{
    private const int SectorBytes = 512, WrittenSectorsField = 6;

    private readonly string _mountPoint, _device;

    public StateDisk(string mountPoint)
    {
        _mountPoint = Directory.CreateDirectory(mountPoint).FullName;
        // Lazy initialisation would write in the background during the measurement.
        Command.GetOutput(
            "/usr/sbin/mkfs.ext4", "-q", "-E", "lazy_itable_init=0,lazy_journal_init=0", $"{mountPoint}.img", "4G");
        Command.GetOutput("/bin/mount", "-o", "loop", $"{mountPoint}.img", mountPoint);
        _device = Path.GetFileName(Command.GetOutput("/bin/findmnt", "-no", "SOURCE", mountPoint).Trim());
    }

    public string Folder => Path.Combine(_mountPoint, "state");

    /// <summary>Flushes the volume, and returns the bytes written to its device so far.</summary>
    public long CountWrittenBytes()
    {
        Command.GetOutput("/bin/sync", "-f", _mountPoint);
        var fields = File.ReadAllText($"/sys/block/{_device}/stat").Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return SectorBytes * long.Parse(fields[WrittenSectorsField], CultureInfo.InvariantCulture);
    }

    public void Dispose() => Command.GetOutput("/bin/umount", "--lazy", _mountPoint);
}
