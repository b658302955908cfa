using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Tests.Node.Storage.Donations;

/// <summary>
/// Simulates volumes of any size over real folders. A folder belongs to the longest mount path that contains it.
/// </summary>
internal sealed class FakeVolumes : IVolumeInspector
{
    private readonly SortedDictionary<string, VolumeInfo> _mounts = new(StringComparer.Ordinal)
    {
        ["/"] = new VolumeInfo(1_000_000_000_000, 1_000_000_000_000, Device: 99, NotWritableReason: null),
    };

    internal void Add(string path, ulong device, long total, long free) =>
        _mounts[path] = new VolumeInfo(total, free, device, null);

    internal void Change(ulong device, Func<VolumeInfo, VolumeInfo> change)
    {
        foreach (var path in _mounts.Keys.ToArray())
            if (_mounts[path].Device == device)
                _mounts[path] = change(_mounts[path]);
    }

    public VolumeInfo? GetVolume(string folder) =>
        Directory.Exists(folder) ? _mounts.Last(mount => IsWithin(folder, mount.Key)).Value : null;

    public bool SupportsSparseFiles(string folder) => true;

    public bool CanPunchHoles(string folder) => true;

    public bool IsPool(string folder) => false;

    private static bool IsWithin(string folder, string mount) =>
        mount == "/" || folder == mount || folder.StartsWith(mount + "/", StringComparison.Ordinal);
}
