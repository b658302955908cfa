using WeightSwarm.Formats.Files;

namespace WeightSwarm.Tests.Formats.Files;

public class GgufParserTests
{
    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(3, false)]
    [InlineData(1, true)]
    [InlineData(3, true)]
    public void Parse_ValidFile_CountsByType(uint version, bool bigEndian)
    {
        var file = GgufWriter.Small(version, bigEndian);
        foreach (var chunk in (int[])[1, 9, 1000])
        {
            var parser = ParserFeeder.Run(new GgufParser("f.gguf", file.Length), file, chunk);
            Assert.Null(parser.Error);
            Assert.Equal((version, "llama", 515), (parser.Version, parser.Architecture, parser.Totals.Parameters));
            Assert.Equal([new("Q4_K", 512, 288), new("F32", 3, 12)], parser.Totals.Dtypes.AsEnumerable());
        }
    }

    [Fact]
    public void Parse_AnyTruncation_Fails()
    {
        var file = GgufWriter.Small(3, false);
        for (var length = 0; length < file.Length; length++)
            Assert.NotNull(ParserFeeder.Run(new GgufParser("f.gguf", length), file.AsSpan(0, length)).Error);
    }

    [Fact]
    public void Parse_TruncatedData_ReportsOffsetAndTensor()
    {
        var file = GgufWriter.Small(3, false)[..^4];
        var error = GetError(file);
        Assert.Equal(file.Length, error!.Offset);
        Assert.Contains(
            $"truncated: tensor 'norm' extends to offset {file.Length + 4}", error.Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public void Parse_NewerVersion_IsUnsupportedButNotAnError()
    {
        var parser = ParserFeeder.Run(new GgufParser("f", 24), new GgufWriter(4, false).Start(0, 0).Data(1, 0));
        Assert.Null(parser.Error);
        Assert.False(parser.IsSupportedVersion);
    }

    [Fact]
    public void Parse_NoTensors_Passes() => Assert.Null(GetError(new GgufWriter(3, false).Start(0, 0).Data(1, 0)));

    [Fact]
    public void Parse_InvalidHeader_ReportsReason()
    {
        AssertError("does not start with 'GGUF'", [.. "GGML"u8, 3, 0, 0, 0]);
        AssertError("the version 0 is invalid", [.. "GGUF"u8, 0, 0, 0, 0]);
        AssertError("the header claims 1000001 tensors", CreateWriter().Start(1_000_001, 0).Data(1, 0));
        AssertError("the header claims 100001 keys", CreateWriter().Start(0, 100_001).Data(1, 0));
        AssertError("a key has 65536 bytes", CreateWriter().Start(0, 1).U64(65_536).Data(1, 0));
        AssertError("has the unknown type 13", CreateWriter().Start(0, 1).Text("k").U32(13).Data(1, 8));
        AssertError("the key 'k' appears twice",
            CreateWriter().Start(0, 2).Text("k").U32(4).U32(1).Text("k").U32(4).U32(1).Data(1, 0));
        AssertError(
            "a string has 1073741825 bytes", CreateWriter().Start(0, 1).Text("k").U32(8).U64((1 << 30) + 1).Data(1, 0));
        AssertError("a string has 100 bytes, but only 10 remain in the file",
            CreateWriter().Start(0, 1).Text("k").U32(8).U64(100).Data(1, 10));
        AssertError("an array has 16777217 elements",
            CreateWriter().Start(0, 1).Text("k").U32(9).U32(0).U64((1 << 24) + 1).Data(1, 0));
        AssertError("an array has 9 elements of 8 bytes",
            CreateWriter().Start(0, 1).Text("k").U32(9).U32(12).U64(9).Data(1, 71));
        AssertError("nested more than 4 levels deep", CreateNestedArrays(5));
        AssertError(
            "general.alignment is 3", CreateWriter().Start(0, 1).Text("general.alignment").U32(4).U32(3).Data(1, 0));
    }

    [Fact]
    public void Parse_InvalidTensors_ReportsReason()
    {
        AssertError("'t' has 9 dimensions", CreateTensorFile(9, [], 0, 0, 0));
        AssertError("a tensor's name has 1025 bytes", CreateWriter().Start(1, 0).U64(1025).Data(1, 0));
        AssertError("a dimension of 4294967297", CreateTensorFile(1, [(1UL << 32) + 1], 0, 0, 0));
        AssertError("too many elements in total", CreateTensorFile(3, [1UL << 32, 1UL << 32, 2], 0, 0, 0));
        AssertError("not a multiple of 32", CreateTensorFile(1, [1], 0, 8, 96));
        AssertError("it is truncated|the file is truncated", CreateTensorFile(1, [1], 0, 1 << 20, 64));
        AssertError("rows of 100 elements, but blocks of Q4_0 have 32", CreateTensorFile(1, [100], 2, 0, 96));
        AssertError("elements, more than fit", CreateTensorFile(1, [1 << 20], 77, 0, 96));
        AssertError("before the end of 'a'", CreateWriter().Start(2, 0).Text("a").U32(1).U64(16).U32(0).U64(0)
            .Text("b").U32(1).U64(1).U32(0).U64(32).Data(32, 200));
        AssertError(
            "more than one tensor is named 'a'", CreateWriter().Start(2, 0).Text("a").U32(1).U64(1).U32(0).U64(0)
            .Text("a").U32(1).U64(1).U32(0).U64(32).Data(32, 200));
    }

    [Fact]
    public void Parse_TypeOfUnknownSize_IsCountedWithoutBytes()
    {
        var file = CreateTensorFile(1, [64], 77, 0, 100);
        var parser = ParserFeeder.Run(new GgufParser("f", file.Length), file);
        Assert.Null(parser.Error);
        Assert.Equal([new("type_77", 64, 0)], parser.Totals.Dtypes.AsEnumerable());
    }

    [Fact]
    public void Parse_SplitFile_ReportsSplitCount()
    {
        var file = CreateWriter().Start(0, 1).Text("split.count").U32(2).Raw([3, 0]).Data(1, 0);
        Assert.Equal(3, ParserFeeder.Run(new GgufParser("f", file.Length), file, 1).Splits);
    }

    [Fact]
    public void Parse_TokenizerInOneLongString_Passes()
    {
        const int Length = 17_500_000;
        var file = CreateWriter().Start(0, 1).Text("tokenizer.huggingface.json").U32(8).U64(Length).Data(1, Length);
        Assert.Null(ParserFeeder.Run(new GgufParser("f", file.Length), file, 1 << 18).Error);
    }

    [Theory]
    [InlineData(41U, 256UL, 36)]
    [InlineData(42U, 256UL, 72)]
    // As a fork of llama.cpp writes it.
    [InlineData(42U, 256UL, 68)]
    public void Parse_OneAndTwoBitTypes_HaveCorrectSize(uint type, ulong elements, int bytes)
    {
        var after = (ulong)(bytes + 31) / 32 * 32;
        var file = CreateWriter().Start(2, 0).Text("a").U32(1).U64(elements).U32(type).U64(0)
            .Text("b").U32(1).U64(1).U32(0).U64(after).Data(32, (int)after + 4);
        Assert.Null(GetError(file));
        Assert.NotNull(GetError(file[..^1]));
        Assert.Null(GetError(CreateTensorFile(1, [elements], type, 0, bytes)));
        Assert.NotNull(GetError(CreateTensorFile(1, [elements], type, 0, 30)));
    }

    [Fact]
    public void Parse_GapBetweenTensors_IsRejectedAsInGgml()
    {
        AssertError("such a gap", CreateWriter().Start(2, 0).Text("a").U32(1).U64(1).U32(0).U64(0)
            .Text("b").U32(1).U64(1).U32(0).U64(64).Data(32, 200));
        AssertError("the first tensor, starts at data offset 32", CreateTensorFile(1, [1], 0, 32, 200));
    }

    [Fact]
    public void Parse_FourNestingLevels_Passes() => Assert.Null(GetError(CreateNestedArrays(4)));

    private static byte[] CreateNestedArrays(int levels)
    {
        var writer = CreateWriter().Start(0, 1).Text("k").U32(9);
        for (var i = 1; i < levels; i++) writer.U32(9).U64(1);
        return writer.U32(0).U64(2).Data(1, 2);
    }

    private static byte[] CreateTensorFile(uint rank, ulong[] shape, uint type, ulong offset, int data)
    {
        var writer = CreateWriter().Start(1, 0).Text("t").U32(rank);
        foreach (var length in shape) writer.U64(length);
        return writer.U32(type).U64(offset).Data(32, data);
    }

    private static GgufWriter CreateWriter() => new(3, false);

    private static void AssertError(string expected, byte[] file)
    {
        var error = GetError(file);
        Assert.NotNull(error);
        Assert.Contains(expected.Split('|'), part => error.Message.Contains(part, StringComparison.Ordinal));
    }

    private static FormatError? GetError(byte[] file) =>
        ParserFeeder.GetError(() => new GgufParser("f.gguf", file.Length), file);
}
