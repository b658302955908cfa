using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Tests.Core.Protocol.Records;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Core.Content.Models;

/// <summary>An entry's origin is signed with the entry and limited in length.</summary>
public sealed class EntryOriginTests
{
    private const string Url = "https://hub.example/org/model/resolve/1/";

    [Fact]
    public void Origin_RoundTripsThroughRecord() =>
        Assert.Equal(Url, RecordBodyCodec.MapEntry(CreateRecord(Url)).Origin);

    [Fact]
    public void IsWellFormed_OriginBeyondItsLimits_IsFalse()
    {
        Assert.True(RecordBodyCodec.IsWellFormed(CreateRecord("")));
        Assert.True(RecordBodyCodec.IsWellFormed(CreateRecord(Url.PadRight(OriginUrl.MaxUrlLength, 'a'))));
        Assert.False(RecordBodyCodec.IsWellFormed(CreateRecord(Url.PadRight(OriginUrl.MaxUrlLength + 1, 'a'))));
        Assert.False(RecordBodyCodec.IsWellFormed(CreateRecord("https://h.example/\u001b[31m/")));
    }

    [Fact]
    public void IsWellFormed_OriginWithUnknownScheme_IsTrue() =>
        Assert.True(RecordBodyCodec.IsWellFormed(CreateRecord("ipfs://bafy/")));

    private static Record CreateRecord(string origin)
    {
        using var key = new EcdsaKey();
        var entry = TestRecords.EntryValue("org/model") with { Origin = origin };
        return RecordEnvelopeCodec.Write(
            key, new NetworkId(Hash256.Compute([1])), RecordKind.Entry, entry.ModelId.ToArray(),
            RecordBodyCodec.MapEntry(entry), 1, 1, 1000);
    }
}
