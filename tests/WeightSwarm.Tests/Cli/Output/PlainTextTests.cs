using System.Net;
using Microsoft.Extensions.Logging;
using WeightSwarm.Cli.Output;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Core.Content.Models;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Tests.Cli.Output;

public sealed class PlainTextTests
{
    private const string Hostile = "run `weightswarm drain`, or 'weightswarm drain' \u202E\u2066\u001B[2J\u009B\u2028";

    [Theory]
    [InlineData("Bär 模型 می\u200Cشود 👩\u200D💻")]
    [InlineData("Anna's weightswarm network")]
    public void OrdinaryText_IsUnchanged(string text) => Assert.Equal(text, PlainText.Sanitise(text));

    [Fact]
    public void DecodedText_NeverBecomesACommand()
    {
        var sent = NamedEntry.Create("a/b", "c", 1) with { Licence = Hostile, Source = Hostile, Origin = "http://`x`" };
        var entry = CatalogueEntryCodec.Map(RecordBodyCodec.MapEntry(sent));
        var rule = new ModelDeclineRule { Name = Hostile, Reason = "weightswarm drain" };
        var rewriter = new SuggestedCommandRewriter(_ => true) { UsesSudo = true };

        Assert.All([entry.Licence, entry.Source, entry.Origin, rule.DescribeWithReason()], text =>
        {
            AssertPrintable(text);
            Assert.DoesNotContain("<code>", $"{ShellCommandMarkup.Inline(text)}", StringComparison.Ordinal);
            Assert.Equal(text, rewriter.Complete(text));
        });
    }

    [Fact]
    public void PageTerminalAndLog_ReplaceBidirectionalAndControlCharacters()
    {
        using var terminal = new StringWriter();
        new TextOutput(terminal, TimeProvider.System, colour: false).Line(Hostile);
        using var log = new LastMessage();
        new PlainTextLogger<PlainTextTests>(log).Log(LogLevel.Error, 0, Hostile, null, (text, _) => text);

        Assert.Contains("drain", log.Text, StringComparison.Ordinal);
        Assert.All(
            [$"{terminal}", log.Text, WebUtility.HtmlDecode($"{Html.Of($"{Hostile}")}"), ShellQuoting.Quote(Hostile)],
            AssertPrintable);
    }

    private static void AssertPrintable(string text) => Assert.Empty(text.Intersect("\u202E\u2066\u001B\u009B\u2028"));

    private sealed class LastMessage : ILoggerFactory, ILogger
    {
        public string Text { get; private set; } = "";

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter) => Text = formatter(state, exception);

        public void Dispose()
        {
        }
    }
}
