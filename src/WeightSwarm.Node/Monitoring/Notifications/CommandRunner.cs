using System.ComponentModel;
using System.Diagnostics;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>
/// Runs a program with a message: on its standard input, and in environment variables. No shell reads any of it, and it
/// gets no arguments.
/// </summary>
internal static class CommandRunner
{
    /// <summary>Every shell that somebody may log in with.</summary>
    private const string Shells = "/etc/shells";

    /// <summary>Null for a program that can be run; else why not, and what to do.</summary>
    public static string? Fault(string program)
    {
        const UnixFileMode run = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;
        if (!File.Exists(program)) return $"there is no file {program} that this node sees";
        if ((File.GetUnixFileMode(program) & run) == 0)
            return $"{program} is no program: `chmod +x {ShellText.Word(program)}`";
        return File.Exists(Shells) && File.ReadLines(Shells).Contains(program)
            ? $"{program} would take the message for commands: name a script of yours" : null;
    }

    /// <summary>Runs it to its end.</summary>
    public static async Task<Delivery> RunAsync(string program, Notice notice, CancellationToken cancellation)
    {
        if (Fault(program) is { } fault) return new Delivery(false, fault);
        var start = new ProcessStartInfo(program)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = "/",
        };
        start.Environment["WEIGHTSWARM_TITLE"] = notice.Title;
        start.Environment["WEIGHTSWARM_TEXT"] = notice.Text;
        start.Environment["WEIGHTSWARM_GRAVITY"] = notice.Gravity;
        start.Environment["WEIGHTSWARM_TROUBLES"] =
            string.Join(' ', notice.News.Begun.Select(matter => matter.Trouble.Kind.Name).Distinct());
        try
        {
            using var process = Process.Start(start)!;
            return await EndAsync(process, notice.Text, cancellation);
        }
        catch (Win32Exception e)
        {
            return new Delivery(false, $"it does not start: {e.Message}");
        }
    }

    private static async Task<Delivery> EndAsync(Process process, string text, CancellationToken cancellation)
    {
        var said = "";
        process.OutputDataReceived += (_, line) => Keep(line.Data);
        process.ErrorDataReceived += (_, line) => Keep(line.Data);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        try
        {
            await WriteAsync(process, text, cancellation);
            await process.WaitForExitAsync(cancellation);
            return new Delivery(process.ExitCode == 0, $"ended with {process.ExitCode}{said}");
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            throw;
        }

        void Keep(string? line)
        {
            if (said.Length == 0 && !string.IsNullOrWhiteSpace(line)) said = $": {line.Trim()}";
        }
    }

    private static async Task WriteAsync(Process process, string text, CancellationToken cancellation)
    {
        try
        {
            await process.StandardInput.WriteAsync($"{text}\n".AsMemory(), cancellation);
            process.StandardInput.Close();
        }
        catch (IOException)
        {
            // It need not read: the variables say the same.
        }
    }
}
