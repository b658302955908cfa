using System.CommandLine;
using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>--watch</c>: redraws a command's output in place until Ctrl-C.</summary>
internal static class Watching
{
    private const string Footer = "Press Ctrl-C to exit", Rest = "; the daemon keeps running";

    // Switch to and from the alternate screen, with the cursor hidden and line wrapping off.
    private const string Enter = "\e[?1049h\e[?25l\e[?7l", Leave = "\e[?7h\e[?25h\e[?1049l";
    private const string Home = "\e[H", RestOfLine = "\e[K", RestOfScreen = "\e[J";

    private static readonly TimeSpan _pause = TimeSpan.FromSeconds(2);

    /// <summary>Binds a read-only command and adds the --watch option.</summary>
    public static void Bind<TOptions>(
        CommandLine commandLine, Command command, Func<ParseResult, TOptions> options,
        Func<TOptions, Session, Task<ExitCode>> run)
    {
        var watch = new Option<bool>("--watch", "-w")
        {
            Description = "Refresh every 2 seconds until Ctrl-C (terminal only)",
        };
        command.Add(watch);
        commandLine.Bind(command, parsed => (Options: options(parsed), Watch: parsed.GetValue(watch)),
            (chosen, session) => chosen.Watch
                ? RunAsync(session, screen => run(chosen.Options, screen)) : run(chosen.Options, session));
    }

    /// <summary>Returns the exit code of the last refresh and leaves its output on the terminal.</summary>
    private static async Task<ExitCode> RunAsync(Session session, Func<Session, Task<ExitCode>> look)
    {
        var terminal = session.Terminal;
        if (session.Json || !terminal.OutIsTerminal || terminal.Environment("TERM") == "dumb")
            throw new CliException(
                ExitCode.Usage, "usage",
                "--watch needs a terminal and text output: in scripts, run the command repeatedly without it");
        // The first run fails as it would without --watch.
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
                    // Keep polling: the daemon may be restarting.
                    problem = $"{Words.Printable(message)}\nLast output:\n\n";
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
