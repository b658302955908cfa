using System.Text;
using WeightSwarm.Core.Content.Formats;

namespace WeightSwarm.Tests.Core.Content.Formats;

public class OnnxParserTests
{
    [Fact]
    public void Run_TensorsInOtherFiles_NamesThemAndTheirLength()
    {
        var file = OnnxBytes.Model(("w.data", 0, 100), ("w.data", 4096, 50), ("./sub/v.data", 0, 7));
        foreach (var chunk in (int[])[1, 7, 1000])
        {
            var parser = Feeder.Run(new OnnxParser("m.onnx", file.Length), file, chunk);
            Assert.Null(parser.Error);
            Assert.Equal([new("sub/v.data", 7), new("w.data", 4146)], parser.RequiredFiles.AsEnumerable());
        }
    }

    [Fact]
    public void Run_PathOutOfTheModel_IsPassedOver()
    {
        var file = OnnxBytes.Model(("../../etc/passwd", 0, 1));
        Assert.Empty(Feeder.Run(new OnnxParser("m.onnx", file.Length), file).RequiredFiles);
    }

    [Fact]
    public void Run_TruncatedFile_IsAFault()
    {
        var file = OnnxBytes.Model(("w.data", 0, 100));
        // Truncation between two top-level fields leaves a valid file.
        var sound = 0;
        for (var length = 1; length < file.Length; length++)
            if (Feeder.Run(new OnnxParser("m.onnx", length), file.AsSpan(0, length)).Error is null)
                sound++;
        Assert.Equal(1, sound);
    }

    [Fact]
    public void Run_AnyOtherBytes_IsAFault() => Assert.NotNull(
        Feeder.FaultOf(() => new OnnxParser("m.onnx", 20), Encoding.ASCII.GetBytes("this is no protobuf!")));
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
        [.. Number(number << 3 | 2), .. Number(content.Length), .. content];

    private static IEnumerable<byte> Number(int number)
    {
        for (; number >= 0x80; number >>= 7) yield return (byte)(number | 0x80);
        yield return (byte)number;
    }
}
