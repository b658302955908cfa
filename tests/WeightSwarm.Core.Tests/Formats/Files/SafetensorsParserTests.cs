using System.Text;
using WeightSwarm.Formats.Files;

namespace WeightSwarm.Tests.Formats.Files;

public class SafetensorsParserTests
{
    [Fact]
    public void Parse_ValidFile_CountsByDtype()
    {
        foreach (var chunk in (int[])[1, 5, 1000])
        {
            var parser = ParserFeeder.Run(CreateParser(WeightBytes.SmallSafetensors(), out var file), file, chunk);
            Assert.Null(parser.Error);
            Assert.Equal((2, 10), (parser.Totals.Tensors, parser.Totals.Parameters));
            Assert.Equal([new("F16", 9, 18), new("F64", 1, 8)], parser.Totals.Dtypes.AsEnumerable());
        }
    }

    [Fact]
    public void Parse_ReadsOnlyTheHeader()
    {
        var parser = CreateParser(WeightBytes.SmallSafetensors(), out var file);
        parser.Feed(file.AsSpan(0, file.Length - 26));
        Assert.True(parser.IsDone);
        Assert.Null(parser.Error);
    }

    [Theory]
    [InlineData("F4", 4, 2)]
    [InlineData("F6_E2M3", 4, 3)]
    [InlineData("F8_E8M0", 4, 4)]
    [InlineData("BF16", 4, 8)]
    [InlineData("C64", 4, 32)]
    [InlineData("F99_NEW", 4, 17)]
    [InlineData("U8", 0, 0)]
    public void Parse_ValidDtype_Passes(string dtype, long elements, int bytes) =>
        Assert.Null(GetError(WeightBytes.Safetensors(("t", dtype, [elements], bytes))));

    [Theory]
    [InlineData("BF16", 4, 9)]
    [InlineData("F6_E2M3", 3, 2)]
    [InlineData("F32", 4, 15)]
    public void Parse_ShapeAndSizeMismatch_NamesTensor(string dtype, long elements, int bytes)
    {
        var error = GetError(WeightBytes.Safetensors(("the.tensor", dtype, [elements], bytes)));
        Assert.Contains(
            $"'the.tensor' has {elements} elements of {dtype}, which does not match its {bytes} bytes", error!.Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public void Parse_TruncatedData_ReportsEndOfFile()
    {
        var file = WeightBytes.SmallSafetensors()[..^5];
        var error = GetError(file);
        Assert.Equal(("f.safetensors", (long)file.Length), (error!.File, error.Offset));
        Assert.Contains(
            $"truncated: its tensors extend to offset {file.Length + 5}", error.Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public void Parse_TrailingBytes_ReportsEndOfTensors()
    {
        byte[] file = [.. WeightBytes.SmallSafetensors(), 1, 2];
        var error = GetError(file);
        Assert.Equal((file.Length - 2, "2 bytes follow the last tensor"), (error!.Offset, error.Message));
    }

    [Fact]
    public void Parse_AnyTruncation_Fails()
    {
        var file = WeightBytes.SmallSafetensors();
        for (var length = 0; length < file.Length; length++)
        {
            var part = file[..length];
            Assert.NotNull(ParserFeeder.Run(new SafetensorsParser("f.safetensors", length), part).Error);
        }
    }

    [Theory]
    [InlineData("""
        {"a":{"dtype":"U8","shape":[1],"data_offsets":[0,1]},"a":{"dtype":"U8","shape":[1],"data_offsets":[1,2]}}
        """, 2, "has the same name as the one at offset 9")]
    [InlineData("""
        {"a":{"dtype":"U8","shape":[1],"data_offsets":[0,1]},"\u0061":{"dtype":"U8","shape":[1],"data_offsets":[1,2]}}
        """, 2, "has the same name as the one")]
    [InlineData("""{"a":{"dtype":"U8","shape":[1],"data_offsets":[1,2]}}""", 2, "no tensor covers data bytes 0 to 1")]
    [InlineData("""
        {"a":{"dtype":"U8","shape":[2],"data_offsets":[0,2]},"b":{"dtype":"U8","shape":[1],"data_offsets":[1,2]}}
        """, 2, "inside one that ends at 2")]
    [InlineData("""{"a":{"dtype":"U8","shape":[9223372036854775807,3],"data_offsets":[0,2]}}""",
        2, "more than 2^63-1 elements")]
    [InlineData("""{"a":{"dtype":"U8","shape":[4611686018427387904,4611686018427387904],"data_offsets":[0,2]}}""",
        2, "more than 2^63-1 elements")]
    [InlineData("""{"a":{"dtype":"U8","shape":[-1],"data_offsets":[0,2]}}""", 2, "not an integer from 0 to 2^63-1")]
    [InlineData("""{"a":{"dtype":"U8","shape":[1.5],"data_offsets":[0,2]}}""", 2, "not an integer from 0 to 2^63-1")]
    [InlineData("""{"a":{"dtype":"U8","shape":["2"],"data_offsets":[0,2]}}""", 2, "not an integer from 0 to 2^63-1")]
    [InlineData("""{"a":{"dtype":"U8","shape":2,"data_offsets":[0,2]}}""", 2, "'shape' of 'a' is not an array")]
    [InlineData("""{"a":{"dtype":"U8","shape":[2],"data_offsets":2}}""", 2, "'data_offsets' of 'a' is not an array")]
    [InlineData("""{"a":{"dtype":"U8","shape":[2],"data_offsets":[2,0]}}""", 2, "before its start")]
    [InlineData("""{"a":{"dtype":"U8","shape":[2],"data_offsets":[0,1,2]}}""", 2, "more than two offsets")]
    [InlineData("""{"a":{"dtype":"U8","shape":[2],"data_offsets":[0]}}""", 2, "is missing its dtype, its shape or")]
    [InlineData("""{"a":{"shape":[2],"data_offsets":[0,2]}}""", 2, "is missing its dtype")]
    [InlineData("""{"a":{"dtype":"U8","shape":[2],"shape":[2],"data_offsets":[0,2]}}""", 2, "duplicate field")]
    [InlineData("""{"a":{"dtype":"u 8","shape":[2],"data_offsets":[0,2]}}""", 2, "not a valid dtype name")]
    [InlineData("""{"a":[]}""", 0, "the value of 'a' is not an object")]
    [InlineData("""{"__metadata__":{"x":1}}""", 0, "is not a string")]
    [InlineData("""{"__metadata__":{},"__metadata__":{}}""", 0, "appears twice")]
    [InlineData("""{"\ud800":{}}""", 0, "unpaired surrogate")]
    [InlineData("""{"a":}""", 0, "it is not valid JSON")]
    [InlineData("""{} {}""", 0, "it is not valid JSON")]
    [InlineData("""{"a":{"dtype":"U8","shape":[2],"data_offsets":[0,2]}""", 2, "it is not valid JSON")]
    [InlineData(" {}", 0, "does not start with '{'")]
    public void Parse_InvalidHeader_ReportsReason(string header, int data, string expected) =>
        Assert.Contains(expected, GetError(WeightBytes.Safetensors(header, data))!.Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("""{"__metadata__":null}""")]
    [InlineData("""{}         """)]
    [InlineData("""{"a":{"new":{"x":[1,{"y":2}]},"dtype":"U8","shape":[0,5],"data_offsets":[0,0]}}""")]
    public void Parse_UnusualHeader_Passes(string header) => Assert.Null(GetError(WeightBytes.Safetensors(header, 0)));

    [Theory]
    [InlineData(100_000_001UL)]
    [InlineData(ulong.MaxValue)]
    [InlineData(1UL)]
    public void Parse_ImpossibleHeaderLength_FailsImmediately(ulong length)
    {
        var parser = new SafetensorsParser("f", long.MaxValue);
        parser.Feed([.. BitConverter.GetBytes(length), (byte)'{']);
        Assert.Equal(0, parser.Error!.Offset);
        Assert.Contains($"claims {length} bytes", parser.Error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Parse_TensorsInAnyOrder_Passes() => Assert.Null(GetError(WeightBytes.Safetensors("""
        {"z":{"dtype":"U8","shape":[3],"data_offsets":[2,5]},"e":{"dtype":"U8","shape":[0],"data_offsets":[2,2]},
        "a":{"data_offsets":[0,2],"shape":[1,2],"dtype":"U8"}}
        """, 5)));

    [Fact]
    public void Parse_LongMetadata_PassesUpToLimit()
    {
        Assert.Null(GetErrorForMetadataLength(3 << 20));
        var error = GetErrorForMetadataLength(JsonChunkParser.MaxTokenBytes + (1 << 20));
        Assert.Contains("a value in the file is longer than", error!.Message, StringComparison.Ordinal);
    }

    private static FormatError? GetErrorForMetadataLength(int length)
    {
        var file = WeightBytes.Safetensors($$$"""{"__metadata__":{"x":"{{{new string('x', length)}}}"}}""", 0);
        return ParserFeeder.Run(new SafetensorsParser("f", file.Length), file, 1 << 16).Error;
    }

    [Fact]
    public void Error_WithHostileTensorName_HasNoControlCharacters()
    {
        var error = GetError(WeightBytes.Safetensors("{\"\\u001b[31m" + new string('n', 1000) + "\":5}", 0));
        Assert.DoesNotContain('\u001b', error!.ToString());
        Assert.InRange(Encoding.UTF8.GetByteCount(error.ToString()), 1, 300);
    }

    private static SafetensorsParser CreateParser(byte[] bytes, out byte[] file)
    {
        file = bytes;
        return new SafetensorsParser("f.safetensors", bytes.Length);
    }

    private static FormatError? GetError(byte[] file) =>
        ParserFeeder.GetError(() => new SafetensorsParser("f.safetensors", file.Length), file);
}
