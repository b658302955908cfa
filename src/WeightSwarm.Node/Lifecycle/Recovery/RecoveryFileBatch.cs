using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>
/// An <see cref="AtomicFileBatch"/> in a donated folder, which keeps within its quota and updates its usage.
/// </summary>
internal sealed class RecoveryFileBatch(DonationLedger ledger, Guid donation, string folder, long blockBytes)
    : IDisposable
{
    private const UnixFileMode Mode0640 = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;

    private readonly AtomicFileBatch _files = new(folder);
    // The bytes that the ledger has for each path, until the file can be measured.
    private readonly Dictionary<string, long> _counted = [];

    /// <summary>Returns the space allocated to a file; 0 if it does not exist.</summary>
    public static long Measure(string path) => DiskFiles.ReadMetadata(path)?.AllocatedBytes ?? 0;

    /// <summary>Returns the space that a file of this size takes.</summary>
    public static long RoundUp(long bytes, long blockBytes) => (bytes + blockBytes - 1) / blockBytes * blockBytes;

    /// <summary>Adds a file, unless it has these contents already. Returns false if it does not fit.</summary>
    public bool TryAdd(string name, byte[] bytes) => TryAdd(name, bytes, ledger.TryReserveMetadata);

    /// <summary>As <see cref="TryAdd(string, byte[])"/>, for a file that may use only spare space.</summary>
    public bool TryAddHistory(string name, byte[] bytes)
    {
        try
        {
            return TryAdd(name, bytes, ledger.TryReserveHistory);
        }
        catch (IOException e) when (Disk.Classify(e) == DiskError.Full)
        {
            // A volume can run out of inodes, or a user out of quota, and the other files must still be committed.
            return false;
        }
    }

    /// <inheritdoc cref="AtomicFileBatch.Commit"/>
    public void Commit() => _files.Commit();

    public void Dispose()
    {
        _files.Dispose();
        foreach (var (path, bytes) in _counted) ledger.AddUsed(donation, Measure(path) - bytes, path);
        _counted.Clear();
    }

    private bool TryAdd(string name, byte[] bytes, Func<Guid, long, SpaceReservation?> reserve)
    {
        var path = Path.Combine(folder, name);
        if (_counted.ContainsKey(path) || DiskFiles.HasContent(path, bytes)) return true;
        var before = Measure(path);
        var growth = Math.Max(0, RoundUp(bytes.Length, blockBytes) - before);
        using var reservation = reserve(donation, growth);
        if (reservation is null) return false;
        var namesNetwork = name is RecoveryMetadataFiles.Envelope or RecoveryMetadataFiles.Network;
        _files.Add(name, bytes, namesNetwork ? Mode0640 : Mode0640 | UnixFileMode.OtherRead);
        reservation.Complete();
        _counted[path] = before + growth;
        return true;
    }
}
