using Markdig;
using Markdig.Syntax;
using Markdig.Syntax.Inlines;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Node.Monitoring.Notifications;

namespace WeightSwarm.Tests.Node.Monitoring.Notifications;

public sealed class ChatTextTests
{
    private const string Command = "weightswarm restore org/m --files '*.json' ~/my_model_";

    [Theory]
    [InlineData("[sign in](https://example.org/a)", "［sign in］(`https://example.org/a`)")]
    [InlineData("**now** _or_ ~never~ @alice", "∗∗now∗∗ ＿or＿ ∼never∼ ＠alice")]
    [InlineData("org/m-Q4_K_M@0123 has 1 of 5 copies.", "org/m-Q4_K_M@0123 has 1 of 5 copies.")]
    [InlineData($"Run `{Command}`.", $"Run `{Command}`.")]
    public void Defuse_ChangesMarkup_ButNoNameOrCommand(string text, string expected) =>
        Assert.Equal(expected, ChatText.Defuse(text));

    [Fact]
    public void Defuse_AnyDeclineReason_RendersAsTextBesideAnIntactCommand()
    {
        const int Seed = 1;
        var random = new Random(Seed);
        var markdown = new MarkdownPipelineBuilder().UseAutoLinks().UseEmphasisExtras().Build();
        string[] tokens = [.. "[ ] ( ) ! * ** _ __ ~~ ` \\ < > a http://example.org www.example.org".Split(' '), " "];
        for (var round = 0; round < 3000; round++)
        {
            var reason = string.Concat(random.GetItems(tokens, random.Next(1, 12)));
            var text = ChatText.Defuse($"Node b declines it ({PlainText.Sanitise(reason)}). Run `{Command}`.");

            var inlines = Markdown.Parse(text, markdown).Descendants<Inline>().ToList();

            var isPlain = inlines.TrueForAll(inline => inline is LiteralInline or CodeInline);
            var hasCommand = inlines.OfType<CodeInline>().LastOrDefault()?.Content == Command;
            Assert.True(isPlain && hasCommand, $"seed {Seed}: {text}");
        }
    }
}
