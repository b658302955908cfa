using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Tests.Web.Dashboard;

/// <summary>The rendering of model cards, which anyone can write.</summary>
public sealed class MarkdownTests
{
    [Theory]
    [InlineData("---\nlicense: mit\n---\n# Title", "<h3>Title</h3>")]
    [InlineData("\uFEFF---\r\nlicense: mit\r\n---\r\n###### Deep", "<h6>Deep</h6>")]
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
        Assert.Equal(html, Html.FromMarkdown(markdown).ToString().Replace("\n", "", StringComparison.Ordinal));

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

        Assert.InRange(Html.FromMarkdown(markdown).ToString().Length, 0, 2 << 20);
    }
}
