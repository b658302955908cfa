using System.Text;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Import.Folders;

/// <summary>Common and extreme file names survive being added, replicated and restored.</summary>
public class FileNameTests
{
    private const string Model = "org/names";

    // BitTorrent engines truncate longer names.
    private const int MaxNameBytes = 240;

    private static readonly string _longest = new string('x', MaxNameBytes - 4) + ".bin";
    private static readonly string _longestUnicode = string.Concat(Enumerable.Repeat("é", MaxNameBytes / 2));

    [Fact]
    public async Task UnusualFileNames_AreRestoredUnchanged()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 2);
        var folder = swarm.At("model");
        string[] paths =
        [
            "plain.bin", "with two  spaces.bin", "-begins with a minus", "--json", "@file", "~tilde",
                "#hash%20$(x)`y`'\"",
            "überwältigend.bin", "権重/層 1/重み.bin", "🦙.weights", "a/b/c/d/e/f/g/deep.bin", ".hidden", "trailing-",
            _longest, _longestUnicode, $"nested/{_longest}", "empty", "nested/also empty",
        ];
        Assert.Equal(MaxNameBytes, Encoding.UTF8.GetByteCount(_longest));
        Assert.Equal(MaxNameBytes, Encoding.UTF8.GetByteCount(_longestUnicode));
        for (var n = 0; n < paths.Length; n++)
            ModelFolder.Write(folder, paths[n], GetFileSize(paths[n], n), seed: n);

        await swarm.DonateAsync(1, "20MB");
        // Hidden files are excluded unless explicitly included.
        var added = await swarm.AddAsync(0, folder, Model, "--include", ".hidden");
        Assert.Equal(paths.Length, added.GetProperty("model").GetProperty("files").GetInt32());
        await swarm.WaitForCopiesAsync(swarm[2], Model, 2);
        // Restore from the donated copy, not from the folder added in place.
        await swarm[0].KillAsync();
        await swarm[2].AskAsync("restore", Model, swarm.At("restored"));

        ModelFolder.AssertSame(folder, swarm.At("restored"));
    }

    private static int GetFileSize(string path, int n) =>
        path.EndsWith("empty", StringComparison.Ordinal) ? 0 : 1 + n * 37_777;
}
