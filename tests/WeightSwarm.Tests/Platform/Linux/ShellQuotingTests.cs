using System.Diagnostics;
using System.Text.RegularExpressions;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Repository;

namespace WeightSwarm.Tests.Platform.Linux;

public sealed class ShellQuotingTests
{
    [Theory]
    [InlineData("org/model@v1:x")]
    [InlineData("")]
    [InlineData("a b;c|d&e*~$HOME$(echo x)")]
    [InlineData("it's \"so\"\\")]
    [InlineData("a`echo b`c'\\")]
    [InlineData("line\nbreak\u001b7\u0085\u00fc")]
    public void Quote_ProducesOneArgumentOnOneLine(string text)
    {
        var word = ShellQuoting.Quote(text);
        Assert.DoesNotContain(word, c => c == '`' || char.IsControl(c));
        using var shell = Process.Start(
            new ProcessStartInfo("bash", ["-c", $"printf '<%s>' {word}"]) { RedirectStandardOutput = true })!;
        Assert.Equal($"<{text}>", shell.StandardOutput.ReadToEnd());
    }

    [Fact]
    public void SuggestedCommands_QuoteNamesAndPaths() => RepositoryFiles.AssertNone(
        "pass a name or a path in a suggested command through ShellQuoting.Quote",
        RepositoryFiles.Matches(
            RepositoryFiles.Below("src", ".cs"),
            new Regex(@"[`'""]weightswarm [a-z][^`'""]*\{[\w.]+\.(Model|Name|Revision|Title|Path|Folder)\}")));
}
