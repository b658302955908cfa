using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Import.Folders;

/// <summary>A model in the Hugging Face cache can be added without options and repaired in place.</summary>
public sealed class HubCacheTests
{
    private const string Commit = "5fa94bdc1dc1f1b2c0e8d1c8e4a0e5a7d8b1c2d3";

    [Fact]
    public async Task Restore_IntoSnapshot_KeepsLinksAndFetchesMissingFiles()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2);
        var repository = swarm.At("models--org--m");
        var snapshot = Path.Combine(repository, "snapshots", Commit);
        Directory.CreateDirectory(snapshot);
        foreach (var (name, bytes) in new[] { ("a.bin", 3 * ModelFolder.MiB), ("b.bin", 5000), ("README.md", 0) })
        {
            ModelFolder.Write(Path.Combine(repository, "blobs"), name, bytes, seed: bytes);
            File.CreateSymbolicLink(Path.Combine(snapshot, name), $"../../blobs/{name}");
        }
        await File.WriteAllTextAsync(Path.Combine(snapshot, "README.md"), "---\nlicense: apache-2.0\n---\n");
        GeneratedRepository.WaitUntilClosed(repository);

        var added = (await swarm[0].AskAsync("add", repository)).GetProperty("model");
        Assert.Equal("org/m", added.GetProperty("name").GetString());
        Assert.Equal(Commit, added.GetProperty("revision").GetString());
        Assert.Equal("Apache-2.0", added.GetProperty("licence").GetString());
        Assert.Equal(3, added.GetProperty("files").GetInt32());

        var copy = swarm.At("copy");
        Directory.CreateDirectory(copy);
        foreach (var file in Directory.GetFiles(snapshot)) File.Copy(file, Path.Combine(copy, Path.GetFileName(file)));
        GeneratedRepository.WaitUntilClosed(copy);
        await swarm.WaitForCopiesAsync(swarm[1], "M", 1);
        Assert.True((await swarm.AddAsync(1, copy, "org/m")).GetProperty("existing").GetBoolean());

        File.Delete(Path.Combine(snapshot, "b.bin"));
        await swarm[0].AskAsync("restore", "https://huggingface.co/org/m", snapshot);
        Assert.NotNull(new FileInfo(Path.Combine(snapshot, "a.bin")).LinkTarget);
        Assert.Equal(
            ModelFolder.ComputeSha256(Path.Combine(copy, "b.bin")),
            ModelFolder.ComputeSha256(Path.Combine(snapshot, "b.bin")));
    }
}
