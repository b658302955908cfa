using System.Text;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Import.Add;

public sealed class RecordedChecksumsTests : IDisposable
{
    // The published test vectors for "abc".
    private const string Md5 = "900150983cd24fb0d6963f7d28e17f72", Sha1 = "A9993E364706816ABA3E25717850C26C9CD0D89D",
        Sha256 = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("checklist.chk", Md5 + "  a b.bin\n", "utf-8")]
    [InlineData("SHA256SUMS", Sha256 + " *./a b.bin\n" + Sha256 + "  SHA256SUMS\n" + Md5 + "  ../x", "utf-8")]
    [InlineData("sha1sums.txt", "\uFEFF" + Sha1 + " .\\a b.bin\r\n", "utf-16")]
    [InlineData("CHECKSUMS", "\uFEFFMD5 (a b.bin) = " + Md5, "utf-8")]
    [InlineData("a b.bin.sha256", Sha256, "utf-8")]
    [InlineData("huggingface-metadata.txt", "sha256sum:\n    " + Sha256 + " a b.bin\n", "utf-8")]
    public async Task List_IsVerified_ForTheFolderAndForOneFile(string name, string text, string encoding)
    {
        _folder.Write(name, Encoding.GetEncoding(encoding).GetBytes(text));
        var file = _folder.Write("a b.bin", [.. "abc"u8]);
        Assert.Equal("", await VerifyAsync(_folder.Root));

        _folder.Write("a b.bin", [.. "abd"u8]);

        Assert.Equal("a b.bin damaged", await VerifyAsync(_folder.Root));
        Assert.Equal("a b.bin damaged", await VerifyAsync(file));
    }

    [Fact]
    public async Task OllamaBlob_IsVerifiedThroughALink()
    {
        var blob = _folder.Write($"blobs/sha256-{Sha256}", [.. "abd"u8]);

        Assert.Equal("m damaged", await VerifyAsync(File.CreateSymbolicLink(_folder.Path("m"), blob).FullName));
    }

    [Fact]
    public async Task OutdatedListInACommit_IsOnlyAWarning() => Assert.Equal("m.bin edited", await VerifyAsync(
        ToolStores.Hub(
            _folder.Root, "org/m", new string('a', 40),
            [("m.bin", [1]), ("SHA256SUMS", Encoding.ASCII.GetBytes($"{Sha256}  m.bin"))])));

    [Theory]
    [InlineData("config.json", "", "edited")]
    [InlineData("m.bin", "", "damaged")]
    [InlineData("m.bin", "me/tuned", "edited")]
    public async Task FileWrittenAfterItsDownload_MayDiffer_ExceptWeightsUnderTheirName(
        string path, string name, string verdict)
    {
        _folder.Write($"org/m/{path}", [.. "abd"u8]);
        _folder.Write(
            $"org/m/.cache/huggingface/download/{path}.metadata",
            Encoding.ASCII.GetBytes($"{new string('a', 40)}\n{Sha256}\n1.5\n"));

        Assert.Equal($"{path} {verdict}", await VerifyAsync(_folder.Path("org/m"), name));
    }

    private static async Task<string> VerifyAsync(string path, string name = "")
    {
        var plan = AddModelPlan.Create(new AddModelRequest(path, new() { Name = name }), default);
        var model = await new ModelHasher().HashAsync(plan.Scan, "m");
        return string.Concat(
            model.Mismatches.Select(m => $"{m.Path} {(m.Checksum.IsAdvisory ? "edited" : "damaged")}"));
    }
}
