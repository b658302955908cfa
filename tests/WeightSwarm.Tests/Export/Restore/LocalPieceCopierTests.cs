using WeightSwarm.Export.Restore;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Tests.Node.Storage.Replicas;
using WeightSwarm.Tests.Node.Storage.Scrub;

namespace WeightSwarm.Tests.Export.Restore;

/// <summary>A donated folder is read without its node. File a has pieces 0 to 4.</summary>
public sealed class LocalPieceCopierTests : IAsyncDisposable
{
    private readonly ReplicaRig _rig = new();

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task FilesThatAreCopiedWhole_NeedNotBeReadBack()
    {
        await _rig.HoldAsync(0, 1);
        var bytes = ScrubbedModel.Files[0].Content.ToArray();
        bytes[^1] ^= 1;
        await File.WriteAllBytesAsync(_rig.GetFilePath("a"), bytes);
        var disks = new RecoverableModel(_rig.Key.Model, [_rig.Key.Folder]).OpenDisks(_rig.Content.Metainfo);
        using var staging = RestoreStagingFolder.Open(_rig.Content.Entry, _rig.At("target"));

        var missing = await new LocalPieceCopier(
            disks, RestoreFileSelection.Create(_rig.Content, []), staging, _ => { }).CopyAsync(CancellationToken.None);

        Assert.Equal([4], missing);
        Assert.Equal(["b", "d/c"], staging.HashedFiles.Select(file => file.Path).Order(StringComparer.Ordinal));
        Assert.Equal([$"{_rig.Key.Folder} has 1 damaged or unfinished piece"], disks.Warnings);
    }
}
