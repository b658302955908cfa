using System.CommandLine;
using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>--watch</c>: what a verb shows, again and again on one screen, until Ctrl-C.</summary>
internal static class Watching
{
    private const string Footer = "Ctrl-C ends this view", Rest = "; the daemon goes on";

    // Another screen, without a cursor, on which long lines are cut; and back.
    private const string Enter = "\e[?1049h\e[?25l\e[?7l", Leave = "\e[?7h\e[?25h\e[?1049l";
    private const string Home = "\e[H", RestOfLine = "\e[K", RestOfScreen = "\e[J";

    private static readonly TimeSpan _pause = TimeSpan.FromSeconds(2);

    /// <summary>Binds a verb that only shows something, and gives it the option.</summary>
    public static void Bind<TOptions>(
        CommandLine commandLine, Command command, Func<ParseResult, TOptions> options,
        Func<TOptions, Session, Task<ExitCode>> run)
    {
        var watch = new Option<bool>("--watch", "-w")
        {
            Description = "Show it anew every 2 seconds, until Ctrl-C; on a terminal only",
        };
        command.Add(watch);
        commandLine.Bind(command, parsed => (Verb: options(parsed), Watches: parsed.GetValue(watch)),
            (chosen, session) => chosen.Watches
                ? RunAsync(session, screen => run(chosen.Verb, screen)) : run(chosen.Verb, session));
    }

    /// <summary>Ends with the code of the last look, and leaves what it showed on the terminal.</summary>
    private static async Task<ExitCode> RunAsync(Session session, Func<Session, Task<ExitCode>> look)
    {
        var terminal = session.Terminal;
        if (session.Json || !terminal.OutIsTerminal || terminal.Environment("TERM") == "dumb")
            throw new CliException(
                ExitCode.Usage, "usage",
                "--watch draws on a terminal, for people: without it the command answers once, as often as you run it");
        // The first look fails as it does without --watch.
        var (code, text) = await LookAsync(session, look);
        var problem = "";
        terminal.Out.Write(Enter);
        try
        {
            while (true)
            {
                Draw(terminal, problem + text);
                await Task.Delay(_pause, terminal.Clock, session.Cancellation);
                try
                {
                    (code, text) = await LookAsync(session, look);
                    problem = "";
                }
                catch (Exception e) when (!session.Cancellation.IsCancellationRequested && ProblemOf(e) is { } message)
                {
                    // A daemon that starts anew comes back.
                    problem = $"{Words.Printable(message)}\nBefore that:\n\n";
                }
            }
        }
        catch (Exception) when (session.Cancellation.IsCancellationRequested)
        {
            return code;
        }
        finally
        {
            terminal.Out.Write(Leave + text);
            terminal.Out.Flush();
        }
    }

    private static async Task<(ExitCode Code, string Text)> LookAsync(
        Session session, Func<Session, Task<ExitCode>> look)
    {
        using var text = new StringWriter { NewLine = "\n" };
        var code = await look(session.On(session.Terminal with { Out = text }));
        return (code, text.ToString());
    }

    private static string? ProblemOf(Exception e) =>
        (e as CliException ?? (e is RpcException failed ? DaemonErrors.From(failed) : null))?.Message;

    private static void Draw(Terminal terminal, string text)
    {
        var lines = text.TrimEnd('\n').Split('\n');
        var room = Math.Max(1, terminal.Height() - 2);
        var more = lines.Length > room ? $"{Plural.Format((ulong)(lines.Length - room), "line")} more below; " : "";
        var footer = more + Footer + Rest;
        if (footer.Length > terminal.Columns) footer = more + Footer;
        terminal.Out.Write(
            Home + string.Concat(lines.Take(room).Select(line => line + RestOfLine + "\n"))
                + RestOfLine + "\n" + footer + RestOfLine + RestOfScreen);
        terminal.Out.Flush();
    }
}
