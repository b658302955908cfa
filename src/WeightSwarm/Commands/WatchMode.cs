using WeightSwarm.Cli.Connection;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>--watch</c>: redraws a command's output in place until Ctrl-C.</summary>
internal static class WatchMode
{
    private const string Footer = "Press Ctrl-C to exit", FooterSuffix = "; the daemon keeps running";

    // Switch to and from the alternate screen, with the cursor hidden and line wrapping off.
    private const string Enter = "\e[?1049h\e[?25l\e[?7l", Leave = "\e[?7h\e[?25h\e[?1049l";
    private const string Home = "\e[H", RestOfLine = "\e[K", RestOfScreen = "\e[J";

    private static readonly TimeSpan _refreshInterval = TimeSpan.FromSeconds(2);

    /// <summary>Sets a read-only command's handler, and adds a --watch option that runs it repeatedly.</summary>
    public static Command Bind(
        CommandLine commandLine, Command command, Func<ParseResult, CliSession, Task<ExitCode>> run)
    {
        var watch = Syntax.Flag("--watch", "Refresh every 2 seconds until Ctrl-C (terminal only)", alias: "-w");
        command.Add(watch);
        return commandLine.Bind(command, (parsed, session) =>
            parsed.GetValue(watch) ? RunAsync(session, screen => run(parsed, screen)) : run(parsed, session));
    }

    /// <summary>
    /// Runs the command repeatedly until Ctrl-C. The last run's output stays on the terminal, and its exit code is
    /// returned.
    /// </summary>
    private static async Task<ExitCode> RunAsync(CliSession session, Func<CliSession, Task<ExitCode>> render)
    {
        var terminal = session.Terminal;
        if (session.Json || !terminal.OutIsTerminal || terminal.Environment("TERM") == "dumb")
            throw CommandException.Usage(
                "--watch needs a terminal and text output: in scripts, run the command repeatedly without it");
        // The first run fails as it would without --watch.
        var (code, text) = await CaptureAsync(session, render);
        var problem = "";
        terminal.Out.Write(Enter);
        try
        {
            while (true)
            {
                Draw(terminal, problem + text);
                await Task.Delay(_refreshInterval, terminal.Clock, session.Cancellation);
                try
                {
                    (code, text) = await CaptureAsync(session, render);
                    problem = "";
                }
                catch (Exception e)
                    when (!session.Cancellation.IsCancellationRequested && DaemonErrorMapper.TryFrom(e) is { } error)
                {
                    // Keep polling: the daemon may be restarting.
                    problem = $"{PlainText.ToPrintable(error.Message)}\nLast output:\n\n";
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

    private static async Task<(ExitCode Code, string Text)> CaptureAsync(
        CliSession session, Func<CliSession, Task<ExitCode>> render)
    {
        using var text = new StringWriter { NewLine = "\n" };
        var code = await render(session.WithTerminal(session.Terminal with { Out = text }));
        return (code, text.ToString());
    }

    private static void Draw(Terminal terminal, string text)
    {
        var lines = text.TrimEnd('\n').Split('\n');
        var maxLines = Math.Max(1, terminal.Height() - 2);
        var more = lines.Length > maxLines ? $"{Plural.Format((ulong)(lines.Length - maxLines), "line")} more below; "
            : "";
        var footer = more + Footer + FooterSuffix;
        if (footer.Length > terminal.Columns) footer = more + Footer;
        terminal.Out.Write(
            Home + string.Concat(lines.Take(maxLines).Select(line => line + RestOfLine + "\n"))
                + RestOfLine + "\n" + footer + RestOfLine + RestOfScreen);
        terminal.Out.Flush();
    }
}
