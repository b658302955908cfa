using WeightSwarm.Cli.Output;

namespace WeightSwarm.Tests.Cli.Output;

public sealed class TextWrapperTests
{
    [Theory]
    [InlineData("", "")]
    [InlineData("one two", "one two")]
    [InlineData("one two three four", "one two|three four")]
    [InlineData("see 'a b c d' now", "see|'a b c d'|now")]
    [InlineData("about 12 GB, now", "about|12 GB, now")]
    [InlineData("/home/me/models/tiny", "/home/me/|models/|tiny")]
    [InlineData("0123456789abcdef", "0123456789|abcdef")]
    [InlineData("模型模型模型", "模型模型模|型")]
    public void Wrap_BreaksAtNaturalBoundaries(string text, string lines) =>
        Assert.Equal(lines, string.Join('|', TextWrapper.Wrap(text, 10)));

    [Fact]
    public void Wrap_CommandAfterAColon_StaysOnOneLine() => Assert.Equal(
        ["To take it back:", "weightswarm donate 0 /mnt/disk"],
        TextWrapper.Wrap("To take it back: weightswarm donate 0 /mnt/disk", 40));
}
