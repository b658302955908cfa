using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using WeightSwarm.Formats.Files;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Formats.Files;

[Collection(MemoryMeasuringTests.Name)]
public class LargestHeaderTests(ITestOutputHelper output)
{
    /// <summary>
    /// With the maximum number of tensors in a header, the parser keeps 32 bytes for each and no names.
    /// </summary>
    [Fact]
    [Trait("takes", "long")]
    public void Parse_LargestHeader_RetainsLittlePerTensor()
    {
        const int Tensors = 1_500_000;
        var file = CreateFile(Tensors);
        Assert.InRange(file.Length, 90_000_000, SafetensorsParser.MaxHeaderBytes);
        var (kept, allocated) = Measure(file, Tensors);
        // Compare memory with and without the parser back to back, so that other tests' garbage affects neither.
        kept -= GC.GetTotalMemory(forceFullCollection: true);
        GC.KeepAlive(file);
        output.WriteLine($"{file.Length} bytes parsed: {kept} retained, {allocated} allocated in total");
        Assert.InRange(kept, 1, 100 << 20);
    }

    // A separate method, so that the parser can be collected after it returns.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static (long Memory, long Allocated) Measure(byte[] file, int tensors)
    {
        var parser = new SafetensorsParser("f", file.Length + tensors);
        var allocated = GC.GetAllocatedBytesForCurrentThread();
        ParserFeeder.Run(parser, file, 256 << 10);
        allocated = GC.GetAllocatedBytesForCurrentThread() - allocated;
        Assert.Null(parser.Error);
        Assert.Equal(tensors, parser.Totals.Parameters);
        var memory = GC.GetTotalMemory(forceFullCollection: true);
        GC.KeepAlive(parser);
        return (memory, allocated);
    }

    // A separate method, so that the text can be collected before memory is measured.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static byte[] CreateFile(int tensors)
    {
        var text = new StringBuilder("{", capacity: (int)SafetensorsParser.MaxHeaderBytes);
        for (var i = 0; i < tensors; i++)
            text.Append(CultureInfo.InvariantCulture, $"{(i == 0 ? "" : ",")}\"{i:x}\":")
                .Append("""{"dtype":"U8","shape":[],"data_offsets":[""")
                .Append(CultureInfo.InvariantCulture, $"{i},{i + 1}]}}");
        return WeightBytes.Safetensors(text.Append('}').ToString(), 0);
    }
}
