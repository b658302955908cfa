using Google.Protobuf;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Content.Provenance;

/// <summary>An entry's proof hash is optional.</summary>
public sealed class EntryProofTests
{
    [Fact]
    public void ProofHash_RoundTrips_AndWrongLengthIsIgnored()
    {
        var proof = Hash256.Compute("proof"u8);
        var body = CatalogueEntryCodec.Map(CreateEntry(proof));
        Assert.Equal(proof, RoundTrip(body).ProofHash);

        Assert.Empty(CatalogueEntryCodec.Map(CreateEntry(null)).ProofHash);
        Assert.Null(RoundTrip(CatalogueEntryCodec.Map(CreateEntry(null))).ProofHash);

        body.ProofHash = ByteString.CopyFrom(1, 2, 3);
        Assert.Null(RoundTrip(body).ProofHash);
        Assert.True(
            CatalogueEntryCodec.IsValid(body, body.InfoHashV2.Span),
            "the entry was rejected because of its proof hash");
    }

    private static CatalogueEntry RoundTrip(V1.Entry body) =>
        CatalogueEntryCodec.Map(V1.Entry.Parser.ParseFrom(body.ToByteArray()));

    private static CatalogueEntry CreateEntry(Hash256? proof) => new()
    {
        ModelId = Hash256.Compute("model"u8),
        Model = "org/model",
        Revision = "main",
        InfoHashV1 = [.. new byte[20]],
        ManifestHash = default,
        MetainfoHash = default,
        MetainfoBytes = 1,
        PieceLength = 1 << 20,
        Pieces = 1,
        PiecesPerSlice = 1,
        Bytes = 1,
        Files = 1,
        Licence = "MIT",
        SliceLeaves = [1],
        ProofHash = proof,
    };
}
