using System.Security.Cryptography;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Node.State.Store;

public sealed class NodeKeyTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    private string KeyPath => _folder.At("node.key");

    [Fact]
    public void LoadOrCreate_Twice_IsTheSameKeyWithMode0600()
    {
        using var first = NodeKey.LoadOrCreate(KeyPath);
        using var second = NodeKey.LoadOrCreate(KeyPath);
        Assert.Equal(first.PublicKey, second.PublicKey);
        Assert.Equal(NodeId.FromPublicKey(first.PublicKey), second.Id);
        Assert.Equal(91, first.PublicKey.Length);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(KeyPath));
        Assert.StartsWith("-----BEGIN PRIVATE KEY-----", File.ReadAllText(KeyPath), StringComparison.Ordinal);
        Assert.Equal([KeyPath], Directory.GetFileSystemEntries(_folder.Root));
    }

    [Fact]
    public void Sign_Data_IsVerifiedByCore()
    {
        using var key = NodeKey.LoadOrCreate(KeyPath);
        using var other = NodeKey.Generate();
        var signature = key.Sign("data"u8);
        Assert.Equal(64, signature.Length);
        var verifier = new EcdsaVerifier();
        Assert.True(verifier.Verify(key.PublicKey, "data"u8, signature));
        Assert.False(verifier.Verify(key.PublicKey, "Data"u8, signature));
        Assert.False(verifier.Verify(other.PublicKey, "data"u8, signature));
    }

    [Fact]
    public void Sign_ManyThreads_AllVerify()
    {
        using var key = NodeKey.Generate();
        var verifier = new EcdsaVerifier();
        Parallel.For(0, 200, new() { MaxDegreeOfParallelism = 8 }, n =>
        {
            var data = BitConverter.GetBytes(n);
            Assert.True(verifier.Verify(key.PublicKey, data, key.Sign(data)));
        });
    }

    [Theory]
    [InlineData(UnixFileMode.GroupRead)]
    [InlineData(UnixFileMode.OtherRead)]
    [InlineData(UnixFileMode.GroupWrite)]
    public void Load_KeyAccessibleToOthers_KeepsTheIdentity(UnixFileMode extra)
    {
        using var created = NodeKey.LoadOrCreate(KeyPath);
        File.SetUnixFileMode(KeyPath, UnixFileMode.UserRead | UnixFileMode.UserWrite | extra);
        using var loaded = NodeKey.LoadOrCreate(KeyPath);
        Assert.Equal(created.Id, loaded.Id);
    }

    [Fact]
    public void Load_NotAP256Key_IsRejectedAndKept()
    {
        using var other = ECDsa.Create(ECCurve.NamedCurves.nistP384);
        foreach (var text in new[] { "", "garbage", other.ExportPkcs8PrivateKeyPem() })
        {
            File.WriteAllText(KeyPath, text);
            File.SetUnixFileMode(KeyPath, UnixFileMode.UserRead);
            var error = Assert.Throws<DaemonSetupException>(() => NodeKey.LoadOrCreate(KeyPath));
            Assert.Contains(KeyPath, error.Message, StringComparison.Ordinal);
            Assert.Equal(text, File.ReadAllText(KeyPath));
            File.Delete(KeyPath);
        }
    }

    [Fact]
    public void Load_MissingFile_Throws()
    {
        var error = Assert.Throws<DaemonSetupException>(() => NodeKey.Load(KeyPath));
        Assert.Contains(KeyPath, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Save_OverExistingKey_ThrowsAndKeepsIt()
    {
        using var first = NodeKey.LoadOrCreate(KeyPath);
        using var second = NodeKey.Generate();
        Assert.Throws<IOException>(() => second.Save(KeyPath));
        using var reloaded = NodeKey.Load(KeyPath);
        Assert.Equal(first.Id, reloaded.Id);
        Assert.Single(Directory.GetFileSystemEntries(_folder.Root));
    }
}
