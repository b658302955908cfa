using System.Text;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;

namespace WeightSwarm.Tests.Formats.Files;

/// <summary>
/// Fuzzes the header parsers: every input is parsed or rejected, with no exception, endless loop or large allocation.
/// WEIGHTSWARM_LONG=1 runs a million inputs in total; WEIGHTSWARM_SEED sets the seed.
/// </summary>
public sealed class HeaderParserFuzzTests(ITestOutputHelper output)
{
    private const int Parsers = 7;
    private const long MaxAllocated = 1 << 20;

    private static readonly int _rounds =
        (Environment.GetEnvironmentVariable("WEIGHTSWARM_LONG") == "1" ? 1_050_000 : 63_000) / Parsers;

    [Fact]
    public void Safetensors_Mutated_NeverThrows() => Check(
        [
            WeightBytes.SmallSafetensors(),
            WeightBytes.Safetensors(("model.embed", "BF16", [2, 3], 12), ("x", "U8", [0], 0), ("F", "F8_E4M3", [7], 7)),
            WeightBytes.Safetensors(
                """{"\u0061":{"dtype":"F4","shape":[4],"data_offsets":[0,2]},"__metadata__":null}   """, 2),
        ], bytes => new SafetensorsParser("f", bytes),
        parser => AssertTotalsInRange(((SafetensorsParser)parser).Totals));

    [Fact]
    public void Gguf_Mutated_NeverThrows() => Check(
        [GgufWriter.Small(3, false), GgufWriter.Small(1, false), GgufWriter.Small(2, true)],
        bytes => new GgufParser("f", bytes), parser => AssertTotalsInRange(((GgufParser)parser).Totals));

    [Fact]
    public void Index_Mutated_NeverThrows() => Check(
        [WeightBytes.Index(5, 2), WeightBytes.Index(1, 1)],
        _ => new WeightShardIndexParser("f"),
        parser => Assert.All(((WeightShardIndexParser)parser).Shards, s => Assert.True(s.Tensors > 0)));

    [Fact]
    public void Config_Mutated_NeverThrows() => Check(
        [
            """{"architectures":["LlamaForCausalLM"],"model_type":"llama","auto_map":{"A":"x.Y"},"n":[1,{"a":2}]}"""u8
                .ToArray(),
            """{"_class_name":"StableDiffusionPipeline","unet":["diffusers","UNet2D"],"\u0061":null}"""u8.ToArray(),
        ], _ => new ModelConfigParser("f"),
        parser => Assert.InRange(((ModelConfigParser)parser).Architecture.Length, 0, 64));

    [Fact]
    public void Pickles_Mutated_NeverThrow() => Check(
        [
            WeightBytes.TorchPickle(), WeightBytes.Pickle("(S'id'\nios\nsystem\np0\ng0\n."),
            WeightBytes.Pickle(0x80, 4, 0x95, 9, 0, 0, 0, 0, 0, 0, 0, 0x8C, 2, "os", 0x94, 0x8C, 6, "system", 0x93,
                0x94, "(", 0x8C, 1, "x", 0x86, 0x92, 0x8F, 0x28, "K", 1, 0x90, "e."),
        ], _ => new PickleParser("f"),
        parser => Assert.InRange(((PickleParser)parser).SuspiciousImports.Length, 0, 64));

    [Fact]
    public void Names_Mutated_NeverThrow() => Check(
        ["model-00001-of-000163.safetensors"u8.ToArray(), "a/b_00000-of-00002.bin"u8.ToArray()],
        _ => new NullParser(), file =>
        {
            var path = Encoding.UTF8.GetString(file);
            var sets = WeightShardFileInventory.FromPaths([path]);
            Assert.InRange(sets.Missing.Length, 0, WeightShardFileInventory.MaxNamed);
            if (ShardFileName.Parse(path) is { } name) Assert.Equal(path, name.GetSiblingPath(name.Number));
            Assert.True(Enum.IsDefined(ModelFileClassifier.Classify(path, file)));
        });

    private void Check(
        byte[][] samples, Func<long, StreamingFileParser> create, Action<StreamingFileParser> onAccepted) =>
        Check(samples, create, _ => { }, onAccepted);

    private void Check(
        byte[][] samples, Func<long, StreamingFileParser> create, Action<byte[]> checkBytes,
        Action<StreamingFileParser>? onAccepted = null)
    {
        var seed = Environment.GetEnvironmentVariable("WEIGHTSWARM_SEED") is { } text ? int.Parse(text) : 20_250_102;
        output.WriteLine($"seed {seed} (set WEIGHTSWARM_SEED to replay another), {_rounds} rounds");
        var random = new Random(seed);
        int accepted = 0, rejected = 0;
        for (var round = 0; round < _rounds; round++)
        {
            var file = FileMutator.Create(samples, random);
            try
            {
                var before = GC.GetAllocatedBytesForCurrentThread();
                checkBytes(file);
                var parser = Feed(create, file, random);
                Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, MaxAllocated);
                if (parser.Error is null) onAccepted?.Invoke(parser);
                if (parser.Error is null) accepted++;
                else rejected++;
            }
            catch (Exception e)
            {
                throw new InvalidOperationException(
                    $"seed {seed}, round {round}, input {Convert.ToBase64String(file)}: {e.Message}", e);
            }
        }
        output.WriteLine($"{accepted} accepted, {rejected} rejected");
        if (onAccepted is null) return;
        Assert.InRange(accepted, 1, _rounds / 2);
        Assert.InRange(rejected, _rounds / 2, _rounds);
    }

    /// <summary>Feeds the file to a new parser, which must finish within one step per byte.</summary>
    private static StreamingFileParser Feed(Func<long, StreamingFileParser> create, byte[] file, Random random)
    {
        // A wrong size simulates a file that changes while it is being read.
        var parser = create(random.Next(8) == 0 ? random.NextInt64() : file.Length);
        var chunk = random.Next(1, 200);
        for (var steps = 0; !parser.IsDone; steps++)
        {
            Assert.True(steps <= file.Length + 1, "the parser makes no progress");
            if (parser.Offset >= file.Length)
            {
                parser.End();
                break;
            }
            var rest = file.AsSpan((int)parser.Offset);
            parser.Feed(rest[..Math.Min(chunk, rest.Length)]);
        }
        Assert.True(parser.Error is null || parser.Error.Message.Length is > 0 and < 1000);
        return parser;
    }

    private static void AssertTotalsInRange(TensorTotals totals)
    {
        Assert.InRange(totals.Parameters, 0, 1L << 60);
        Assert.All(totals.Dtypes, d => Assert.InRange(d.Dtype.Length, 1, 16));
    }

    private sealed class NullParser() : StreamingFileParser("f", 1)
    {
        protected override int Consume(ReadOnlySpan<byte> window, bool isLast)
        {
            Complete();
            return 0;
        }

        protected override void OnEndOfFile() => Complete();
    }
}
