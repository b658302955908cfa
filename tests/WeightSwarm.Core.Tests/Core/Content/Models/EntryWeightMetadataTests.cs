using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Tests.Core.Protocol.Records;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Core.Content.Models;

/// <summary>An entry's weight metadata survives serialisation and is checked against its limits.</summary>
public sealed class EntryWeightMetadataTests : IDisposable
{
    private readonly EcdsaKey _key = new();

    private static readonly ModelWeightMetadata _facts = new()
    {
        Parameters = 1L << 60,
        Dtypes = [new("BF16", 5, 10), new("other", 1, 0)],
        Architecture = "LlamaForCausalLM",
        ShardsPresent = 2,
        ShardsExpected = 3,
        BrokenFiles = 1,
        Hazards = [ModelSafetyLabels.ContainsPickle],
        Missing = ["d/model-00002-of-00003.safetensors"],
        Related = new([new("org/base", ["base-model", "tokenizer"])], ["org/older"]),
    };

    public void Dispose() => _key.Dispose();

    [Fact]
    public void WeightMetadata_RoundTripsThroughRecord()
    {
        var read = RecordBodyCodec.MapEntry(CreateRecord(RecordBodyCodec.MapEntry(CreateEntry(_facts))))
            .WeightMetadata!;
        Assert.Equal(_facts.Dtypes.AsEnumerable(), read.Dtypes);
        Assert.Equal(_facts.Hazards.AsEnumerable(), read.Hazards);
        Assert.Equal(_facts.Missing.AsEnumerable(), read.Missing);
        Assert.Equal(
            _facts with { Dtypes = [], Hazards = [], Missing = [], Related = RelatedModels.None },
            read with { Dtypes = [], Hazards = [], Missing = [], Related = RelatedModels.None });
        Assert.Equal(_facts.Related.DerivedFrom.AsEnumerable(), read.Related.DerivedFrom);
        Assert.Equal("org/base", Assert.Single(read.Related.Required).Model);
        Assert.Equal(["base-model", "tokenizer"], read.Related.Required[0].Parts.AsEnumerable());
    }

    [Fact]
    public void Revisions_AndTheDependenciesOfACommit_RoundTrip()
    {
        var pinned = new RelatedModels([new("org/base", ["base-model"]) { Revision = "v1" }], []);
        var record = CreateRecord(RecordBodyCodec.MapEntry(CreateEntry(_facts with { Related = pinned })));
        Assert.Equal("org/base@v1", RecordBodyCodec.MapEntry(record).WeightMetadata!.Related.Required[0].Reference);

        // An empty list overrides that of the entry, and null does not.
        RelatedModels?[] lists = [pinned, RelatedModels.None, null];
        foreach (var related in lists)
        {
            var commit = new CommitAttachment("org/model", new string('b', 40), Hash256.Compute([5]), 1, 1, 1)
            {
                Related = related,
                IsHistory = true,
                Aliases = ModelAliases.Create([new GitRef("v1", true, 1) { IsIncidental = true }], []),
            };
            var bytes = CommitCodec.Map(commit, commit.Model).ToByteArray();

            var read = CommitCodec.Map(V1.Attachment.Parser.ParseFrom(bytes), commit.Model)!;

            Assert.Equal(related?.FormatRequired(), read.Related?.FormatRequired());
            Assert.True(read.IsHistory);
            Assert.True(Assert.Single(read.Aliases.Refs).IsIncidental);
        }
    }

    [Fact]
    public void MissingFiles_FromAnotherImplementation_AreSanitised()
    {
        var body = RecordBodyCodec.MapEntry(CreateEntry(_facts));
        body.Facts.Missing.Clear();
        body.Facts.Missing.AddRange(["../x", "\u001b[31m", "", "a", .. Enumerable.Repeat(new string('b', 200), 20)]);
        var record = CreateRecord(body);
        Assert.True(RecordBodyCodec.IsWellFormed(record));
        Assert.Equal(
            ["a", .. Enumerable.Repeat(new string('b', 200), 5)],
            RecordBodyCodec.MapEntry(record).WeightMetadata!.Missing.AsEnumerable());
    }

    [Fact]
    public void RelatedModels_FromAnotherImplementation_AreSanitised()
    {
        var body = RecordBodyCodec.MapEntry(CreateEntry(_facts));
        body.Facts.Needed.Clear();
        foreach (var name in new[] { "/etc/passwd", "\u001b[31m", "", "a/b" })
            body.Facts.Needed.Add(new V1.NeededModel { Model = name, Parts = { "No Label", "vae", "vae" } });
        body.Facts.Needed.Add(new V1.NeededModel { Model = "a/c" });
        var longName = $"{new string('o', 90)}/{new string('m', 92)}";
        body.Facts.Needed.AddRange(
            Enumerable.Repeat(new V1.NeededModel { Model = longName, Parts = { "code" } }, 20));
        body.Facts.MadeFrom.AddRange(Enumerable.Repeat("a/d", 90));
        var record = CreateRecord(body);
        Assert.True(RecordBodyCodec.IsWellFormed(record));
        var related = RecordBodyCodec.MapEntry(record).WeightMetadata!.Related;
        Assert.Equal("a/b", related.Required[0].Model);
        Assert.Equal(["vae"], related.Required[0].Parts.AsEnumerable());
        Assert.Equal(6, related.Required.Length);
        Assert.True(related.DerivedFrom.Length <= RelatedModels.MaxModels);
    }

    [Fact]
    public void WeightMetadata_AbsentFromAnOlderEntry_IsNull() =>
        Assert.Null(RecordBodyCodec.MapEntry(CreateRecord(RecordBodyCodec.MapEntry(CreateEntry(null)))).WeightMetadata);

    [Fact]
    public void IsWellFormed_WeightMetadataBeyondItsLimits_IsFalse()
    {
        Assert.True(IsWellFormedAfter(_ => { }));
        Assert.False(IsWellFormedAfter(f => f.Parameters++));
        Assert.False(IsWellFormedAfter(f => f.Architecture = new string('x', 65)));
        Assert.False(IsWellFormedAfter(f => f.Architecture = "\u001b[31m"));
        Assert.False(IsWellFormedAfter(f => f.ShardsExpected = 1));
        Assert.False(IsWellFormedAfter(f => f.ShardsExpected = uint.MaxValue));
        Assert.False(IsWellFormedAfter(f => f.BrokenFiles = uint.MaxValue));
        Assert.False(IsWellFormedAfter(f => f.Dtypes[0].Dtype = ""));
        Assert.False(IsWellFormedAfter(f => f.Dtypes[0].Dtype = "a b"));
        Assert.False(IsWellFormedAfter(f => f.Dtypes[0].Bytes = ulong.MaxValue));
        Assert.False(IsWellFormedAfter(f => f.Dtypes.AddRange(Enumerable.Repeat(f.Dtypes[0], 7))));
        Assert.False(IsWellFormedAfter(f => f.Hazards.Add("Not A Label")));
        Assert.False(IsWellFormedAfter(f => f.Hazards.AddRange(Enumerable.Repeat("x", 8))));
    }

    [Fact]
    public void Entry_WithMaxSlicesAndWeightMetadata_FitsInEnvelope()
    {
        var leaves = Enumerable.Repeat(65_536, 4096).ToArray();
        var facts = _facts with
        {
            Architecture = new string('x', 64),
            Dtypes =
                [.. Enumerable.Repeat(
                    new TensorDtypeCount(new string('T', 16), 1L << 60, 1L << 60), ModelWeightMetadata.MaxDtypes)],
            Hazards = [.. Enumerable.Repeat(new string('h', 32), 8)],
            Missing = [.. Enumerable.Repeat(new string('m', 128), 8)],
        };
        var entry = CreateEntry(facts) with { SliceLeaves = [.. leaves], Pieces = 4096 * 64, Bytes = 4096L << 30 };
        var record = CreateRecord(RecordBodyCodec.MapEntry(entry));
        Assert.True(RecordBodyCodec.IsWellFormed(record));
        Assert.InRange(record.Bytes.Length, 12_000, RecordEnvelopeCodec.MaxBytes);
    }

    private bool IsWellFormedAfter(Action<V1.Facts> change)
    {
        var body = RecordBodyCodec.MapEntry(CreateEntry(_facts));
        change(body.Facts);
        return RecordBodyCodec.IsWellFormed(CreateRecord(body));
    }

    private Record CreateRecord(IMessage body) => RecordEnvelopeCodec.Write(
        _key, new NetworkId(Hash256.Compute([1])), RecordKind.Entry, Hash256.Compute([2]).ToArray(), body, 1, 1, 1000);

    private static CatalogueEntry CreateEntry(ModelWeightMetadata? facts) => new()
    {
        ModelId = Hash256.Compute([2]),
        Model = "org/model",
        Revision = "r",
        InfoHashV1 = [.. new byte[20]],
        ManifestHash = Hash256.Compute([3]),
        MetainfoHash = Hash256.Compute([4]),
        MetainfoBytes = 1,
        PieceLength = 16 << 20,
        Pieces = 64,
        PiecesPerSlice = 64,
        Bytes = 1 << 30,
        Files = 1,
        Licence = "MIT",
        SliceLeaves = [65_536],
        WeightMetadata = facts,
    };
}
