using System.Buffers.Binary;
using System.Text;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Add.Scanning;

namespace WeightSwarm.Tests.Import.Add;

/// <summary>
/// Folders without junk files keep the info-hashes of the first release, which computed the values here.
/// </summary>
public sealed class InfoHashStabilityTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public InfoHashStabilityTests()
    {
        _folder.Write("model.safetensors", CreateWeights(3_000_000, 7));
        _folder.Write("sub/other.safetensors", CreateWeights(5000, 3));
        _folder.Write(".gitattributes", "*.safetensors filter=lfs diff=lfs merge=lfs -text\n"u8.ToArray());
        _folder.Write("config.json", "{\"model_type\": \"tiny\"}\n"u8.ToArray());
        _folder.Write("README.md", "---\nlicense: mit\n---\n# Tiny\n"u8.ToArray());
        _folder.Write("id_to_label.json", "{}\n"u8.ToArray());
        _folder.Write("sub/empty.txt", []);
    }

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("", "org--tiny", "5be852231e8313d11cd1798054f88469fa9cd4bd8c65acdb3ee4b1da438309b5")]
    [InlineData(
        "model.safetensors", "org--single", "e27aa571d2efa0c541521f7d6eb6057e0180324452ee04719d32c7ff706f2c87")]
    public async Task Hash_FolderWithoutJunk_MatchesTheFirstRelease(string path, string name, string hash)
    {
        var hashed = await new ModelHasher().HashAsync(ModelFolderScanner.Run(_folder.Path(path)), name);
        Assert.Equal(hash, hashed.Metainfo.InfoHashV2.ToString());
    }

    [Fact]
    public async Task Hash_FolderWithJunk_HasTheSameInfoHash()
    {
        _folder.Write(".DS_Store", [1]);
        _folder.Write("sub/Thumbs.db", [1]);
        _folder.Write(".env", [1]);
        var hashed = await new ModelHasher().HashAsync(ModelFolderScanner.Run(_folder.Root), "org--tiny");
        Assert.Equal(
            "5be852231e8313d11cd1798054f88469fa9cd4bd8c65acdb3ee4b1da438309b5",
            hashed.Metainfo.InfoHashV2.ToString());
    }

    private static byte[] CreateWeights(int count, int step)
    {
        var header = $"{{\"w\":{{\"dtype\":\"U8\",\"shape\":[{count}],\"data_offsets\":[0,{count}]}}}}";
        header = header.PadRight((header.Length + 7) / 8 * 8);
        var bytes = new byte[8 + header.Length + count];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, header.Length);
        Encoding.ASCII.GetBytes(header, bytes.AsSpan(8));
        for (var i = 0; i < count; i++) bytes[8 + header.Length + i] = (byte)(i * (long)step % 251);
        return bytes;
    }
}
