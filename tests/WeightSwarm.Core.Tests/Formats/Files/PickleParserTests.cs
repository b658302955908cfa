using WeightSwarm.Formats.Files;

namespace WeightSwarm.Tests.Formats.Files;

/// <summary>The pickles are assembled opcode by opcode (see Lib/pickletools.py) and never loaded.</summary>
public class PickleParserTests
{
    [Fact]
    public void Scan_Tensors_AreSafe()
    {
        var parser = Scan(WeightBytes.TorchPickle());
        Assert.Equal((null, null), (parser.Error, parser.Danger));
    }

    [Fact]
    public void Scan_LegacyTorchFormat_DetectsAnyTruncation()
    {
        var file = WeightBytes.LegacyTorch();
        foreach (var chunk in (int[])[1, 7, 1000])
        {
            var parser = ParserFeeder.Run(new PickleParser("f", file.Length), file, chunk);
            Assert.Equal((null, null), (parser.Error, parser.Danger));
        }
        for (var length = 1; length < file.Length; length++)
            Assert.NotNull(ParserFeeder.Run(new PickleParser("f", length), file.AsSpan(0, length)).Error);
    }

    [Theory]
    [InlineData("TORCH")]
    [InlineData("L119547037146038801333356L\n")]
    public void Scan_LegacyTorchFormat_FindsImportsWithoutProtoOpcode(string magic)
    {
        object[] number = magic == "TORCH" ? WeightBytes.TorchMagic : [magic];
        var file = WeightBytes.Pickle([.. number, ".", "K", 1, ".", "}.", "cos\nsystem\n(S'id'\ntR.", "]."]);
        Assert.Equal(["os.system"], Scan(file).SuspiciousImports.AsEnumerable());
    }

    [Fact]
    public void Scan_RandomData_IsNotMistakenForPickle()
    {
        const int Seed = 3;
        var random = new Random(Seed);
        var data = new byte[4000];
        for (var i = 0; i < 3000; i++)
        {
            random.NextBytes(data);
            (data[0], data[1]) = (0x80, (byte)(2 + i % 4));
            var parser = Scan(data);
            Assert.False(parser.Error is not null && parser.IsLikelyPickle, $"seed {Seed}, file {i}");
            Assert.False(parser.HasImport, $"seed {Seed}, file {i}");
        }
    }

    [Theory]
    [InlineData("torch", "per_channel_affine_float_qparams")]
    [InlineData("torch", "uint4")]
    [InlineData("torch.cuda", "HalfStorage")]
    [InlineData("torch.sparse", "FloatTensor")]
    public void Scan_ImportsAllowedByTorch_AreSafe(string module, string name) =>
        Assert.Null(Scan(WeightBytes.Pickle(0x80, 2, $"c{module}\n{name}\n.")).Danger);

    public static TheoryData<string, byte[]> Malicious => new()
    {
        { "os.system", WeightBytes.Pickle("cos\nsystem\n(S'id'\ntR.") },
        { "posix.system", WeightBytes.Pickle(0x80, 2, "cposix\nsystem\nX", 2, 0, 0, 0, "id", 0x85, "R.") },
        { "os.system", WeightBytes.Pickle(0x80, 4, 0x8C, 2, "os", 0x8C, 6, "system", 0x93, 0x8C, 2, "id", 0x85, "R.") },
        { "os.system", WeightBytes.Pickle("(S'id'\nios\nsystem\n.") },
        { "builtins.eval", WeightBytes.Pickle(
            0x80, 4, 0x8C, 8, "builtins", 0x94, "0", 0x8C, 4, "eval", "q", 7, "0h", 0, "h", 7, 0x93, ".") },
        { "builtins.eval", WeightBytes.Pickle("Vbuiltins\np1\n0Veval\np22\n0g1\ng22\n", 0x93, ".") },
        { "os.system", WeightBytes.Pickle(
            "(", "X", 2, 0, 0, 0, "os", "lX", 2, 0, 0, 0, "os", "T", 6, 0, 0, 0, "system", 0x93, ".") },
        { "os.system", WeightBytes.Pickle("X", 2, 0, 0, 0, "os", "2U", 6, "system", 0x93, ".") },
        { "torch._utils.os.system", WeightBytes.Pickle(0x80, 4, "ctorch._utils\nos.system\n.") },
        { "torch.load", WeightBytes.Pickle(0x80, 2, "ctorch\nload\n.") },
        { "torch.hub.load", WeightBytes.Pickle(0x80, 2, "ctorch.hub\nload\n.") },
        { "os.system", [.. WeightBytes.TorchPickle(), .. WeightBytes.Pickle(0x80, 2, "cos\nsystem\n.")] },
    };

    [Theory]
    [MemberData(nameof(Malicious))]
    public void Scan_OtherImports_AreReported(string import, byte[] pickle)
    {
        foreach (var chunk in (int[])[1, 2, 1000])
        {
            var parser = Scan(pickle, chunk);
            Assert.Contains(import, parser.SuspiciousImports);
            Assert.Contains(import, parser.Danger, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Scan_UnanalysablePickle_IsDangerous()
    {
        AssertDangerous("name cannot be determined", 0x80, 4, "K", 1, "K", 2, 0x93, ".");
        AssertDangerous("name cannot be determined", 0x80, 4, "h", 9, 0x8C, 1, "x", 0x93, ".");
        AssertDangerous("name cannot be determined", 0x8C, 2, "os", "(", 0x8C, 6, "system", 0x93, ".");
        AssertDangerous("name cannot be determined", "V\\u006fs\nVsystem\n", 0x93, ".");
        AssertDangerous("extension registry", 0x80, 2, 0x82, 1, ".");
        AssertDangerous("pops more items than its stack holds", 0x80, 2, "R.");
        AssertDangerous("lacks its preceding MARK opcode", 0x80, 2, "K", 1, "t.");
        AssertDangerous("implicit and explicit memo", 0x80, 4, "K", 1, "q", 0, 0x94, ".");
        AssertDangerous("non-numeric index", "K", 1, "pxyz\n.");
    }

    [Fact]
    public void Scan_Truncated_Fails()
    {
        var pickle = WeightBytes.TorchPickle();
        for (var length = 1; length < pickle.Length; length++) Assert.NotNull(Scan(pickle[..length]).Error);
    }

    [Fact]
    public void Scan_InvalidOpcode_ReportsOffset()
    {
        var error = Scan(WeightBytes.Pickle(0x80, 2, "K", 1, 0xFF)).Error;
        Assert.Equal((4, "0xFF is not a pickle opcode"), (error!.Offset, error.Message));
    }

    [Fact]
    public void Scan_LargeByteString_IsSkipped()
    {
        var parser = new PickleParser("f");
        parser.Feed(WeightBytes.Pickle(0x80, 4, 0x8E, 0, 0, 0, 0, 0, 1, 0, 0));
        Assert.Equal(11 + (1L << 40), parser.Offset);
        parser.Feed("."u8);
        parser.End();
        Assert.Null(parser.Error);
    }

    [Fact]
    public void Scan_ManyFailingMarkPops_TakesLinearTime()
    {
        // Searching for the last mark at every opcode would make this test run for hours.
        byte[] file = [.. Enumerable.Repeat((byte)'N', 1 << 20), .. Enumerable.Repeat((byte)'t', 1 << 20), (byte)'.'];
        Assert.Contains("MARK", Scan(file).Danger, StringComparison.Ordinal);
    }

    [Fact]
    public void Scan_ProtocolFour_FollowsMemoAndFrames() => Assert.Null(Scan(WeightBytes.Pickle(
        0x80, 4, 0x95, 9, 0, 0, 0, 0, 0, 0, 0, 0x8C, 11, "collections", 0x94, 0x8C, 11, "OrderedDict", 0x94, 0x93, 0x94,
        ")R(", "h", 0, "h", 1, 0x93, ")Re.")).Danger);

    private static void AssertDangerous(string reason, params object[] opcodes) =>
        Assert.Contains(reason, Scan(WeightBytes.Pickle(opcodes)).Danger, StringComparison.Ordinal);

    private static PickleParser Scan(byte[] file, int chunk = int.MaxValue) =>
        ParserFeeder.Run(new PickleParser("f"), file, chunk);
}
