using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Tests.Web.Dashboard;

public class HtmlTests
{
    [Theory]
    [InlineData("<script>alert(1)</script>", "&lt;script&gt;alert(1)&lt;/script&gt;")]
    [InlineData("\" onload=\"x", "&quot; onload=&quot;x")]
    [InlineData("' onload='x", "&#x27; onload=&#x27;x")]
    [InlineData("a & b", "a &amp; b")]
    [InlineData("\u001b[31mred", "\ufffd[31mred")]
    [InlineData("Bär 模型", "Bär 模型")]
    public void UntrustedText_IsEscaped(string text, string expected)
    {
        Assert.Equal($"<p>{expected}</p>", Html.Of($"<p>{text}</p>").ToString());
        Assert.Equal($"<p title=\"{expected}\"></p>", Html.Of($"<p title=\"{text}\"></p>").ToString());
    }

    [Fact]
    public void Markup_InMarkup_IsNotEncodedAgain()
    {
        var names = Html.Each(["<a>", "b"], name => Html.Of($"<li>{name}</li>"));
        Assert.Equal("<ul><li>&lt;a&gt;</li><li>b</li></ul>", Html.Of($"<ul>{names}</ul>").ToString());
    }

    [Fact]
    public void UnquotedAttributeValue_Throws() =>
        Assert.Throws<InvalidOperationException>(() => Html.Of($"<p title={"a onload=b"}>"));

    [Fact]
    public void Numbers_UseInvariantCulture() =>
        Assert.Equal("1234567 0.5 18446744073709551615", Html.Of($"{1234567} {0.5} {ulong.MaxValue}").ToString());

    [Fact]
    public void Commands_InASentence_AreCode()
    {
        var markup = ShellCommandMarkup.Inline("Ask `weightswarm why a<b` first").ToString();
        Assert.StartsWith("Ask <span", markup, StringComparison.Ordinal);
        Assert.Contains("<code>weightswarm why a&lt;b</code>", markup, StringComparison.Ordinal);
        Assert.EndsWith(" first", markup, StringComparison.Ordinal);
    }
}
