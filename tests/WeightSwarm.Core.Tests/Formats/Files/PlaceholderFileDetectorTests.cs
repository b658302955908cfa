using System.Text;
using WeightSwarm.Formats.Files;

namespace WeightSwarm.Tests.Formats.Files;

public class PlaceholderFileDetectorTests
{
    private const string Hash = "0123456789abcdef0123456789abcdef01234567";

    [Theory]
    [InlineData("version https://git-lfs.github.com/spec/v1\noid sha256:00\nsize 5\n", "git lfs pull")]
    [InlineData("version https://git-lfs.github.com/spec/v1\r\noid sha256:00\r\nsize 5\r\n", "git lfs pull")]
    [InlineData("version https://hawser.github.com/spec/v1\noid sha256:00\nsize 5\n", "git lfs pull")]
    [InlineData("/annex/objects/SHA256E-s5--00.bin\n", "git annex get")]
    [InlineData("../.git/annex/objects/wQ/1z/SHA256E-s5--00/SHA256E-s5--00", "git annex get")]
    [InlineData("# xet version 0\nfilesize = 5\nhash = '00'\n", "Xet")]
    [InlineData("../../blobs/" + Hash, "symbolic link")]
    [InlineData("../../../blobs/" + Hash + "\n", "symbolic link")]
    [InlineData("XSym\n0012\n00000000000000000000000000000000\n../../blobs/x", "symbolic link")]
    public void DescribePointer_NamesTheTool(string text, string expected) =>
        Assert.Contains(expected, DescribePointer(text), StringComparison.Ordinal);

    [Theory]
    [InlineData("# Fetch it with Git LFS\nversion https://git-lfs.github.com/spec/v1\n")]
    [InlineData("../../blobs/readme.txt")]
    [InlineData("{}")]
    [InlineData("")]
    public void DescribePointer_OtherText_ReturnsNull(string text) => Assert.Null(DescribePointer(text));

    [Fact]
    public void DescribePointer_LargeFile_ReturnsNull() =>
        Assert.Null(PlaceholderFileDetector.DescribePointer(
            "version https://git-lfs.github.com/spec/v1\n"u8, PlaceholderFileDetector.MaxPointerBytes + 1));

    [Theory]
    [InlineData("\uFEFF\n <!DOCTYPE html><html>", "a web page")]
    [InlineData("<html lang=\"en\">", "a web page")]
    [InlineData("<?xml version=\"1.0\"?>\n<Error><Code>AccessDenied</Code></Error>", "an XML error response")]
    [InlineData("{\"error\":\"Repository not found\"}", "a JSON error response")]
    [InlineData("{ \"message\" : \"Bad credentials\" }", "a JSON error response")]
    [InlineData("Entry not found", "a server error message")]
    [InlineData(
        "Access to model org/m is restricted. You must be authenticated to access it.", "a server error message")]
    [InlineData("Invalid username or password.", "a server error message")]
    [InlineData("404: Not Found", "a server error message")]
    public void DescribeServerResponse_NamesKindOfResponse(string text, string expected) =>
        Assert.Equal(expected, DescribeResponse(text));

    [Theory]
    [InlineData("the 1\nof 2\n")]
    [InlineData("error\nnot\nfound\n")]
    [InlineData("<|endoftext|>")]
    [InlineData("\u0080\u0002}q\u0000.")]
    public void DescribeServerResponse_OtherText_ReturnsNull(string text) => Assert.Null(DescribeResponse(text));

    [Fact]
    public void DescribeServerResponse_JsonInTextFile_ReturnsNull() =>
        Assert.Null(PlaceholderFileDetector.DescribeServerResponse("{\"error\": 1}"u8, 12, isBinary: false));

    private static string? DescribePointer(string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        return PlaceholderFileDetector.DescribePointer(bytes, bytes.Length);
    }

    private static string? DescribeResponse(string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        return PlaceholderFileDetector.DescribeServerResponse(bytes, bytes.Length, isBinary: true);
    }
}
