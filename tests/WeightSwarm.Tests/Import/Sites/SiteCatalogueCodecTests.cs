using System.Text;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Import.Sites;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Simulation.Fuzz;

namespace WeightSwarm.Tests.Import.Sites;

public sealed class SiteCatalogueCodecTests
{
    internal static SiteCatalogue Sample { get; } = new(
        "friends", 1_800_000_000_123, [new SiteModel(new FuzzModel().Entry) { Health = "thin", Copies = 2 }])
    {
        Seeders = ["seed.example.org:6891"],
    };

    [Fact]
    public void Catalogue_SurvivesARoundTrip()
    {
        using var key = NodeKey.Generate();
        var bytes = SiteCatalogueCodec.Write(Sample, key);

        var read = SiteCatalogueCodec.Read(bytes, out var problem);

        Assert.True(read is not null, problem);
        Assert.Equal(SiteCatalogueCodec.GetFingerprint(key.PublicKey), read.Key);
        Assert.True(SiteCatalogueCodec.IsSame(bytes, SiteCatalogueCodec.Write(read, key)));
        Assert.False(SiteCatalogueCodec.IsSame(bytes, SiteCatalogueCodec.Write(read with { Name = "fiends!" }, key)));
    }

    [Fact]
    public void ChangeOfAnyByte_IsRefused()
    {
        using var key = NodeKey.Generate();
        var bytes = SiteCatalogueCodec.Write(Sample, key);

        for (var at = 0; at < bytes.Length; at++)
        {
            bytes[at] ^= 1;
            Assert.True(SiteCatalogueCodec.Read(bytes, out _) is null, Encoding.UTF8.GetString(bytes));
            bytes[at] ^= 1;
        }
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(200, false)]
    public void SizesThatCouldOverflow_AreRefused(int count, bool isAccepted)
    {
        using var key = NodeKey.Generate();
        var models = Enumerable.Range(0, count).Select(number => new SiteModel(
            Sample.Models[0].Entry with { ModelId = Hash256.Compute([(byte)number]), Bytes = 1L << 50 }));

        var read = SiteCatalogueCodec.Read(SiteCatalogueCodec.Write(Sample with { Models = [.. models] }, key), out _);

        Assert.Equal(isAccepted, read is not null);
    }

    [Fact]
    public void UnsignedOrStrangersCatalogue_IsNotBuiltInMemory()
    {
        using var key = NodeKey.Generate();
        var text = Encoding.UTF8.GetString(SiteCatalogueCodec.Write(Sample with { Models = [] }, key));
        var bytes = Encoding.UTF8.GetBytes($"{text[..^2]}{string.Concat(Enumerable.Repeat("0,", 4 << 20))}0]}}");
        var start = "{\"signature\":\"".Length;
        var signature = Convert.ToHexStringLower(key.Sign(bytes.AsSpan(start + 128)));
        var before = GC.GetAllocatedBytesForCurrentThread();

        Assert.Null(SiteCatalogueCodec.Read(bytes, out var problem));
        Assert.Equal("was changed after it was signed", problem);
        Encoding.ASCII.GetBytes(signature, bytes.AsSpan(start));
        Assert.Throws<OperationCanceledException>(
            () => SiteCatalogueCodec.Read(bytes, _ => throw new OperationCanceledException(), out _, out _));
        Assert.Null(SiteCatalogueCodec.Read(bytes, out problem));

        Assert.Equal("has an invalid entry", problem);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, bytes.Length / 8);
    }

    [Fact]
    public void CatalogueOfAnEarlierVersion_HasNoGateways()
    {
        using var key = NodeKey.Generate();
        var text = Encoding.UTF8.GetString(SiteCatalogueCodec.Write(Sample, key));
        var body = text[text.IndexOf("\",\"schema", StringComparison.Ordinal)..]
            .Replace("\"gateways\":[],", "", StringComparison.Ordinal);
        var signature = Convert.ToHexStringLower(key.Sign(Encoding.UTF8.GetBytes(body)));

        var read = SiteCatalogueCodec.Read(Encoding.UTF8.GetBytes($"{{\"signature\":\"{signature}{body}"), out _)!;

        Assert.DoesNotContain("gateways", body, StringComparison.Ordinal);
        Assert.Equal((1, 0), (read.Models.Count, read.Gateways.Count));
    }

    [Fact]
    public void PublishersText_CannotControlATerminal()
    {
        using var key = NodeKey.Generate();
        var hostile = Sample with { Name = "a\e[2J`rm`\n", Seeders = ["$(id):1"] };

        var read = SiteCatalogueCodec.Read(SiteCatalogueCodec.Write(hostile, key), out _)!;

        Assert.Equal("a\uFFFD[2J’rm’\uFFFD", read.Name);
        Assert.Empty(read.Seeders);
    }

    [Fact]
    public void SiteKey_IsStable_AndIsNotTheFoundersKey()
    {
        using var founder = NodeKey.Generate();
        var network = new NetworkId(founder.Id.Hash);
        using NodeKey key = founder.DeriveSiteKey(network), again = founder.DeriveSiteKey(network),
            elsewhere = founder.DeriveSiteKey(default);

        Assert.Equal(key.Id, again.Id);
        Assert.Distinct([founder.Id, key.Id, elsewhere.Id]);
        Assert.NotNull(SiteCatalogueCodec.Read(SiteCatalogueCodec.Write(Sample, key), out _));
    }
}
