using System.Text;
using WeightSwarm.Formats.Files;

namespace WeightSwarm.Tests.Formats.Files;

public class OnnxParserTests
{
    [Fact]
    public void Parse_ExternalTensors_ReportsRequiredFilesAndLengths()
    {
        var file = OnnxBytes.Model(("w.data", 0, 100), ("w.data", 4096, 50), ("./sub/v.data", 0, 7));
        foreach (var chunk in (int[])[1, 7, 1000])
        {
            var parser = ParserFeeder.Run(new OnnxParser("m.onnx", file.Length), file, chunk);
            Assert.Null(parser.Error);
            Assert.Equal([new("sub/v.data", 7), new("w.data", 4146)], parser.RequiredFiles.AsEnumerable());
        }
    }

    [Fact]
    public void Parse_PathOutsideModel_IsIgnored()
    {
        var file = OnnxBytes.Model(("../../etc/passwd", 0, 1));
        Assert.Empty(ParserFeeder.Run(new OnnxParser("m.onnx", file.Length), file).RequiredFiles);
    }

    [Fact]
    public void Parse_TruncatedFile_Fails()
    {
        var file = OnnxBytes.Model(("w.data", 0, 100));
        // Truncation between two top-level fields leaves a valid file.
        var valid = 0;
        for (var length = 1; length < file.Length; length++)
            if (ParserFeeder.Run(new OnnxParser("m.onnx", length), file.AsSpan(0, length)).Error is null)
                valid++;
        Assert.Equal(1, valid);
    }

    [Fact]
    public void Parse_NonProtobufData_Fails() => Assert.NotNull(
        ParserFeeder.GetError(() => new OnnxParser("m.onnx", 20), Encoding.ASCII.GetBytes("this is no protobuf!")));
}

/// <summary>Builds ONNX files as specified in onnx.proto.</summary>
internal static class OnnxBytes
{
    /// <summary>Builds a graph with one external tensor at each of the given locations.</summary>
    public static byte[] Model(params (string Location, long Offset, long Length)[] tensors) =>
    [
        0x08, 0x08,
        .. Field(7, [.. tensors.SelectMany(t => Field(5,
        [
            .. Field(8, "w"u8.ToArray()), .. Entry("location", t.Location), .. Entry("offset", $"{t.Offset}"),
            .. Entry("length", $"{t.Length}"), 0x70, 0x01,
        ]))]),
    ];

    private static byte[] Entry(string key, string value) =>
        Field(13, [.. Field(1, Encoding.UTF8.GetBytes(key)), .. Field(2, Encoding.UTF8.GetBytes(value))]);

    private static byte[] Field(int number, byte[] content) =>
        [.. Varint(number << 3 | 2), .. Varint(content.Length), .. content];

    private static IEnumerable<byte> Varint(int number)
    {
        for (; number >= 0x80; number >>= 7) yield return (byte)(number | 0x80);
        yield return (byte)number;
    }
}
