using WeightSwarm.Export.Restore;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Tests.Node.Storage.Replicas;
using WeightSwarm.Tests.Node.Storage.Scrub;

namespace WeightSwarm.Tests.Export.Restore;

/// <summary>File a has pieces 0 to 4 and spans both slices; b has pieces 5 and 6; d/c is a single piece.</summary>
public sealed class StoredFileCopierTests : IAsyncDisposable
{
    private readonly ReplicaRig _rig = new();

    private ModelContent Content => _rig.Content;

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task StoredFiles_AreVerifiedWhileTheyAreCopied()
    {
        await _rig.HoldAsync(0, 1);

        Assert.Equal(["a", "b"], await CopyAsync());
    }

    [Fact]
    public async Task FileThatIsOnlyPartlyStored_IsLeftOut()
    {
        await _rig.HoldAsync(1);

        Assert.Equal(["b"], await CopyAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task DamagedOrTruncatedFile_IsLeftOut(bool isTruncated)
    {
        await _rig.HoldAsync(0, 1);
        var bytes = ScrubbedModel.Files[0].Content.ToArray();
        bytes[^1] ^= 1;
        await File.WriteAllBytesAsync(_rig.GetFilePath("a"), isTruncated ? bytes[..^1] : bytes);

        Assert.Equal(["b"], await CopyAsync());
    }

    /// <summary>Returns the files that count as verified, and checks that exactly those are staged.</summary>
    private async Task<List<string>> CopyAsync()
    {
        using var staging = RestoreStagingFolder.Open(Content.Entry, _rig.At("target"));
        var staged = new bool[Content.Metainfo.Pieces];
        await new StoredFileCopier(
            StoredExtent.List(_rig.Loaded), RestoreFileSelection.Create(Content, []), staging, _ => { })
            .CopyAsync(staged, CancellationToken.None);

        var hashed = staging.HashedFiles.Select(file => file.Path).Order(StringComparer.Ordinal).ToList();
        foreach (var (file, (path, bytes)) in Content.Metainfo.Files.Zip(ScrubbedModel.Files))
        {
            var copy = Path.Combine(staging.Files, Content.Metainfo.Name, path);
            Assert.Equal(hashed.Contains(path) ? bytes : null, File.Exists(copy) ? File.ReadAllBytes(copy) : null);
            Assert.All(staged.Skip(file.FirstPiece).Take(file.Pieces), has => Assert.Equal(hashed.Contains(path), has));
        }
        return hashed;
    }
}
