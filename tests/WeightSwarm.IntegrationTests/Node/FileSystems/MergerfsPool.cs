using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.FileSystems;

/// <summary>A mergerfs pool of two disks in memory, which fills the first before the second. Requires root.</summary>
internal sealed class MergerfsPool(long diskBytes) : IAsyncDisposable
{
    private readonly WorkFolder _work = new();

    public TmpfsVolume First { get; } = new(diskBytes);

    public TmpfsVolume Second { get; } = new(diskBytes);

    public string Folder => _work.At("pool");

    /// <summary>Mounts the pool, if need be again. A disk that is late is left out.</summary>
    public async Task MountAsync(bool isSecondLate = false)
    {
        Prerequisites.RequireTool("mergerfs");
        await UnmountAsync();
        Directory.CreateDirectory(Folder);
        const string Options = "use_ino,cache.files=off,category.create=ff,minfreespace=1M,moveonenospc=false";
        var disks = isSecondLate ? First.Folder : $"{First.Folder}:{Second.Folder}";
        (await RunResult.RunAsync("mergerfs", ["-o", Options, disks, Folder])).Succeeded();
    }

    public async ValueTask DisposeAsync()
    {
        await UnmountAsync();
        First.Dispose();
        Second.Dispose();
        _work.Dispose();
    }

    private Task<RunResult> UnmountAsync() => RunResult.RunAsync("umount", ["--lazy", Folder]);
}
