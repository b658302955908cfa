using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Tests.Web.Dashboard;

public sealed class MessageMarkupTests
{
    [Theory]
    [InlineData("nothing was changed", "Nothing was changed")]
    [InlineData("warning: it differs", "Warning: it differs")]
    [InlineData("queued", "Queued")]
    [InlineData("ask attic (abcdefghij23)", "Ask attic (abcdefghij23)")]
    public void Capitalise_StartsASentence(string text, string expected) =>
        Assert.Equal(expected, SentenceFormatter.Capitalise(text));

    [Theory]
    [InlineData("")]
    [InlineData("org/model is lost")]
    [InlineData("https://example.org answers")]
    [InlineData("huggingface.co has it")]
    [InlineData("model.safetensors is broken")]
    [InlineData("attic (abcdefghij23) is offline")]
    [InlineData("nas2backup is offline")]
    public void Capitalise_KeepsNames(string text) => Assert.Equal(text, SentenceFormatter.Capitalise(text));

    [Theory]
    [InlineData("give it with --licence", "give it with the field “Licence”")]
    [InlineData("join with `--at HOST:1`", "join with `HOST:1` in the field “Address”")]
    [InlineData("run `weightswarm add a/b --files x`", "run `weightswarm add a/b --files x`")]
    [InlineData("'--files' is not a model", "'--files' is not a model")]
    [InlineData("a--licence and --licences", "a--licence and --licences")]
    public void Options_BecomeFields_OutsideCommands(string message, string expected) =>
        Assert.Equal(expected, FieldLabels.ReplaceOptions(message));
}
