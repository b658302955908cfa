using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.Storage.Replicas.Erasure;

namespace WeightSwarm.IntegrationTests.Node.FileSystems;

/// <summary>A single file that is mounted into another folder, as a container's volume can be.</summary>
public sealed class BindMountedFileTests
{
    [NamespaceFact]
    public async Task MountedFile_IsNoSecondCopy()
    {
        using var volume = new TmpfsVolume(1_000_000);
        var (erased, kept) = (volume.At("erased", "weights.bin"), volume.At("kept", "weights.bin"));
        ModelFolder.Write(volume.At("erased"), "weights.bin", 100, seed: 1);
        ModelFolder.Write(volume.At("kept"), "weights.bin", 100, seed: 1);
        Assert.True(AliasProbe.AreSeparate([erased], [kept], mayWriteBesideKept: true));

        (await RunResult.RunAsync("mount", ["--bind", erased, kept])).Succeeded();

        Assert.False(AliasProbe.AreSeparate([erased], [kept], mayWriteBesideKept: true));
    }
}
