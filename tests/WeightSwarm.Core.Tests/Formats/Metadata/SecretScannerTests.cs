using System.Text;
using WeightSwarm.Formats.Metadata;

namespace WeightSwarm.Tests.Formats.Metadata;

public sealed class SecretScannerTests
{
    // Assembled at run time, so that no file in the repository contains something that looks like a token.
    private static readonly string _token = "hf_" + new string('a', 17) + "Zz0123456789ABCDE";

    [Theory]
    [InlineData("{0}")]
    [InlineData("HF_TOKEN={0}\n")]
    [InlineData("login(token=\"{0}\")")]
    [InlineData("hf_ and then\thf_short and {0}")]
    public void Find_HuggingFaceToken_IsFound(string text) =>
        Assert.Contains("Hugging Face", Find(string.Format(null, text, _token)), StringComparison.Ordinal);

    [Fact]
    public void Find_TokenInUtf16_IsFound()
    {
        Assert.NotNull(SecretScanner.Find([.. Encoding.Unicode.GetPreamble(), .. Encoding.Unicode.GetBytes(_token)]));
        Assert.NotNull(SecretScanner.Find(Encoding.BigEndianUnicode.GetBytes(_token)));
    }

    [Theory]
    [InlineData("OPENSSH ")]
    [InlineData("RSA ")]
    [InlineData("")]
    public void Find_PrivateKey_IsFound(string kind) =>
        Assert.Contains(
            "private key", Find($"x\n-----BEGIN {kind}PRIVATE " + "KEY-----\nAAAA"), StringComparison.Ordinal);

    [Theory]
    [InlineData("")]
    [InlineData("hf_")]
    [InlineData("export HF_TOKEN=hf_xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx")]
    [InlineData("hf_hub_download(repo_id, filename)")]
    [InlineData("-----BEGIN CERTIFICATE-----")]
    public void Find_DocumentationExamples_ReturnsNull(string text) => Assert.Null(Find(text));

    [Fact]
    public void Find_TokenInsideLongerWord_ReturnsNull() => Assert.Null(Find("a" + _token));

    private static string? Find(string text) => SecretScanner.Find(Encoding.UTF8.GetBytes(text));
}
