using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Tests.Web.Dashboard;

/// <summary>The rendering of model cards, which anyone can write.</summary>
public sealed class MarkdownTests
{
    [Theory]
    [InlineData("---\nlicense: mit\n---\n# Title", "<h3>Title</h3>")]
    [InlineData("---\r\nlicense: mit\r\n---\r\n###### Deep", "<h6>Deep</h6>")]
    [InlineData("<script>alert(1)</script>\n\na <img src=x onerror=alert(1)>*b*", "<p>a <em>b</em></p>")]
    [InlineData("> - <iframe src=x></iframe>", "<blockquote><ul><li></li></ul></blockquote>")]
    [InlineData("![a *chart*](https://example.org/a.png)!", "<p>a <em>chart</em>!</p>")]
    [InlineData("[a](javascript:alert(1)) [b](../x) [c](//x.org) <javascript:d>", "<p>a b c javascript:d</p>")]
    [InlineData("[a][r]\n\n[r]: &#106;avascript:alert(1)", "<p>a</p>")]
    [InlineData(
        "[![a](https://x.org/b.svg)](https://x.org/\\\"c 't')",
        "<p><a href=\"https://x.org/%22c\" rel=\"nofollow noreferrer ugc\">a</a></p>")]
    [InlineData("```\"><b>\n<i>\n```", "<pre><code class=\"language-&quot;&gt;&lt;b&gt;\">&lt;i&gt;</code></pre>")]
    [InlineData(
        "|a|\n|-:|\n|<b>1|", "<table><thead><tr><th>a</th></tr></thead><tbody><tr><td>1</td></tr></tbody></table>")]
    public void Card_HasNoHtmlImagesOrUnsafeLinks(string markdown, string html) =>
        Assert.Equal(html, Render(markdown));

    [Theory]
    [InlineData("<p align=center><img src=x><br><b>Not</b> for &lt;you&gt;</p>", "<p>Not for &lt;you&gt;</p>")]
    [InlineData("<div onclick=x><!-- <b> -->a<style>b</style><h1>c < d</div></main>", "<p>a</p><p>c &lt; d</p>")]
    [InlineData(
        "<TABLE><tr><th colspan='2' onclick=x>a<tr><td>b</td><td></table>c",
        "<table><tr><th colspan=\"2\"><p>a</p></th></tr><tr><td><p>b</p></td><td></td></tr></table><p>c</p>")]
    [InlineData(
        "<table><tr><td>\n\n*a*\n\n    <td>b",
        "<table><tr><td><p><em>a</em></p></td><td><p>b</p></td></tr></table>")]
    [InlineData("> <table>a\n\n</table>", "<blockquote><table><tr><td><p>a</p></td></tr></table></blockquote>")]
    [InlineData("a<br onclick=x>b", "<p>a<br>b</p>")]
    public void HtmlBlock_KeepsOnlyItsTextAndTables(string markdown, string html) =>
        Assert.Equal(html, Render(markdown));

    [Theory]
    [InlineData("*]", true)]
    [InlineData("[|-|\r\n", true)]
    [InlineData("- ", true)]
    [InlineData("<tr><td>reading</td><td>71.5</td></tr>\n", false)]
    [InlineData("Some *words* and a [link](https://example.org/a_b).\n\n", false)]
    public void LongCard_IsParsedOnlyIfThatIsCheap(string part, bool isPlain)
    {
        var html = Render("<script>\n</script>\n\n" + string.Concat(Enumerable.Repeat(part, 30_000)));

        Assert.Equal(isPlain, html.StartsWith("<pre>&lt;script&gt;", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("", ">", "")]
    [InlineData("", "[", "")]
    [InlineData("", "![", "")]
    [InlineData("", "*a _b ", "")]
    [InlineData("[r]: https://x.org/", "a", "[r] ")]
    [InlineData("|", "a|", "|b\n")]
    public void HostileCard_GivesBoundedOutput(string start, string first, string second)
    {
        var markdown = start + string.Concat(Enumerable.Repeat(first, 20_000)) + "\n|-|\n\n"
            + string.Concat(Enumerable.Repeat(second, 20_000));

        Assert.InRange(Render(markdown).Length, 0, 2 << 20);
    }

    private static string Render(string markdown) => MarkdownRenderer.Render(markdown)
        .Replace("\n", "", StringComparison.Ordinal).Replace(" tabindex=\"0\"", "", StringComparison.Ordinal);
}
