using System.Buffers.Binary;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Space set aside for the records that this node signs while its database is in memory. The file is overwritten in
/// place, which works on a full disk unless the file system is copy-on-write. It has two equal halves that are written
/// in turn, so that a power cut leaves one intact. Each is a list of envelopes with 32-bit little-endian lengths, and
/// ends with a length of zero.
/// </summary>
internal sealed class OwnRecordFile(string stateFolder)
{
    internal const int HalfBytes = 1 << 20;

    private readonly string _path = Path.Combine(stateFolder, "own-records");

    /// <summary>Returns the envelopes of both halves, unverified; none if the file cannot be read.</summary>
    public List<ReadOnlyMemory<byte>> Read()
    {
        List<ReadOnlyMemory<byte>> envelopes = [];
        try
        {
            using var file = File.OpenHandle(_path, share: FileShare.ReadWrite);
            var prefix = new byte[sizeof(int)];
            for (var end = HalfBytes; end <= 2 * HalfBytes; end += HalfBytes)
                for (var at = end - HalfBytes; RandomAccess.Read(file, prefix, at) == prefix.Length;)
                {
                    at += prefix.Length;
                    var length = BinaryPrimitives.ReadInt32LittleEndian(prefix);
                    if (length <= 0 || length > end - at) break;
                    var envelope = new byte[length];
                    at += RandomAccess.Read(file, envelope, at);
                    envelopes.Add(envelope);
                }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Peers return any record that was sent.
        }
        return envelopes;
    }

    /// <summary>Creates the file, if it is missing and the disk has space.</summary>
    public void Allocate()
    {
        if (!File.Exists(_path)) TryWrite([]);
    }

    /// <summary>Durably replaces the envelopes. Returns false if they do not fit or the write fails.</summary>
    public bool TryWrite(IReadOnlyCollection<ReadOnlyMemory<byte>> envelopes)
    {
        if (envelopes.Sum(envelope => (long)envelope.Length + sizeof(int)) + sizeof(int) > HalfBytes) return false;
        try
        {
            using var file = Open();
            using var writer = new BinaryWriter(file);
            for (var half = 0; half < 2; half++)
            {
                file.Position = half * HalfBytes;
                foreach (var envelope in envelopes)
                {
                    writer.Write(envelope.Length);
                    writer.Write(envelope.Span);
                }
                writer.Write(0);
                file.Flush(flushToDisk: true);
            }
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private FileStream Open()
    {
        if (File.Exists(_path)) return new FileStream(_path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        var file = new FileStream(_path, new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
            Share = FileShare.ReadWrite,
            PreallocationSize = 2 * HalfBytes,
            UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead,
        });
        file.SetLength(2 * HalfBytes);
        return file;
    }
}
