using Google.Protobuf;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Core.Content.Models;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Node.Networking.Manifests;

public sealed class ManifestFileIndexTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly ContentAddressedStore _store;

    public ManifestFileIndexTests() => _store = new ContentAddressedStore(_folder.At("state"));

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(200)]
    [InlineData(2_000)]
    public void LaterSearches_ReadOnlyManifestsThatMayMatch(int models)
    {
        var (index, entries) = (new ManifestFileIndex(_store), StoreModels(models));
        Assert.Equal(models, index.Find(entries, ManifestFileQuery.ByName("config.json"), default).Matches.Count);

        foreach (var query in new[] { ManifestFileQuery.ByHash(GetHash(7)), ManifestFileQuery.ByName("x/W7.GGUF") })
        {
            var examined = 0;
            var counting = query with { Matches = file => ++examined > 0 && query.Matches(file) };
            var (entry, files) = Assert.Single(index.Find(entries, counting, default).Matches);
            Assert.Equal((entries[7].FirstCommit, "q4/w7.gguf"), (entry, Assert.Single(files).Path));
            // The match accounts for four; the rest allows for false positives.
            Assert.InRange(examined, 1, 20);
        }
        Assert.InRange(index.Bytes, 1, 32 * models);
    }

    [Fact]
    public void FullIndex_StillFindsEveryFile_AndFreesTheFiltersOfUnlistedModels()
    {
        var (index, entries) = (new ManifestFileIndex(_store, maxBytes: 100), StoreModels(10));
        for (var number = 0; number < entries.Count; number++)
            Assert.Single(index.Find(entries, ManifestFileQuery.ByHash(GetHash(number)), default).Matches);
        Assert.InRange(index.Bytes, 1, 100);

        index.Find([], ManifestFileQuery.ByName("a.bin"), default);
        Assert.Equal(0, index.Bytes);
    }

    [Fact]
    public void AbsentManifest_IsReportedUntilStored_AndAnInvalidOneMatchesNothing()
    {
        var index = new ManifestFileIndex(_store);
        var invalid = NamedEntry.Create("org/invalid", "1", 1) with { ManifestHash = _store.Put("garbage"u8) };
        var late = NamedEntry.Create("org/late", "1", 2) with { ManifestHash = Hash256.Compute(CreateManifest(1)) };
        var query = ManifestFileQuery.ByName("w1.gguf");
        Assert.Equal([late], index.Find([invalid, late], query, default).Absent);

        _store.Put(CreateManifest(1));

        var (matches, absent) = index.Find([invalid, late], query, default);
        Assert.Equal(late.FirstCommit, Assert.Single(matches).Item1);
        Assert.Empty(absent);
    }

    private static Hash256 GetHash(int number) => Hash256.Compute(BitConverter.GetBytes(number));

    private static byte[] CreateManifest(int number) =>
        new V1.Manifest { Files = { CreateFile("config.json", -1), CreateFile($"q4/w{number}.gguf", number) } }
            .ToByteArray();

    private static V1.ManifestFile CreateFile(string path, int content) =>
        new() { Path = path, Sha256 = ByteString.CopyFrom(GetHash(content).ToArray()) };

    // Writes the files directly, because the store would flush each to disk.
    private List<CatalogueEntry> StoreModels(int count) => [.. Enumerable.Range(0, count).Select(number =>
    {
        var manifest = CreateManifest(number);
        var hash = Hash256.Compute(manifest);
        var folder = Directory.CreateDirectory(_folder.At("state", "content", hash.ToString()[..2]));
        File.WriteAllBytes(Path.Combine(folder.FullName, hash.ToString()), manifest);
        return NamedEntry.Create($"org/m{number}", "1", 0) with { ManifestHash = hash };
    })];
}
