using System.ComponentModel;
using System.Diagnostics;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>
/// Runs a program with a notification on standard input and in environment variables. No shell is involved and no
/// arguments are passed.
/// </summary>
internal static class NotificationCommandRunner
{
    private const string Shells = "/etc/shells";
    private const int MaxOutputChars = 4096;

    /// <summary>Returns null if the program can be run; otherwise the reason and a remedy.</summary>
    public static string? GetFault(string program)
    {
        const UnixFileMode run = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;
        if (!File.Exists(program)) return $"the file {program} does not exist or is not visible to this node";
        if ((File.GetUnixFileMode(program) & run) == 0)
            return $"{program} is not executable: `chmod +x {ShellQuoting.Quote(program)}`";
        return File.Exists(Shells) && File.ReadLines(Shells).Contains(program)
            ? $"{program} is a shell and would run the message as commands: specify your own script" : null;
    }

    public static async Task<NotificationDeliveryResult> RunAsync(
        string program, Notification notification, CancellationToken cancellation)
    {
        if (GetFault(program) is { } fault) return new NotificationDeliveryResult(false, fault);
        var start = new ProcessStartInfo(program)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = "/",
            InheritedHandles = [], // libtorrent does not mark its descriptors close-on-exec.
        };
        start.Environment.Remove(InviteEnvironmentVariables.Invite);
        start.Environment["WEIGHTSWARM_TITLE"] = notification.Title;
        start.Environment["WEIGHTSWARM_TEXT"] = notification.Text;
        start.Environment["WEIGHTSWARM_GRAVITY"] = notification.Severity;
        start.Environment["WEIGHTSWARM_TROUBLES"] =
            string.Join(' ', notification.Changes.Raised.Select(alert => alert.Diagnostic.Kind.Name).Distinct());
        try
        {
            using var process = Process.Start(start)!;
            return await WaitForResultAsync(process, notification.Text, cancellation);
        }
        catch (Win32Exception e)
        {
            return new NotificationDeliveryResult(false, $"could not start the program: {e.Message}");
        }
    }

    private static async Task<NotificationDeliveryResult> WaitForResultAsync(
        Process process, string text, CancellationToken cancellation)
    {
        var firstOutput = "";
        var reading = Task.WhenAll(ReadAsync(process.StandardOutput), ReadAsync(process.StandardError));
        try
        {
            await WriteAsync(process, text, cancellation);
            await process.WaitForExitAsync(cancellation);
            await reading;
            return new NotificationDeliveryResult(
                process.ExitCode == 0, $"exited with {process.ExitCode}{firstOutput}");
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            throw;
        }

        // Reads in blocks, because a line may never end.
        async Task ReadAsync(StreamReader output)
        {
            using var reader = output;
            var start = new char[MaxOutputChars];
            var count = await reader.ReadBlockAsync(start, cancellation);
            var line = new string(start, 0, count).Trim().Split('\n', '\r')[0].Trim();
            if (firstOutput.Length == 0 && line.Length > 0) firstOutput = $": {line}";
            await reader.BaseStream.CopyToAsync(Stream.Null, cancellation);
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
            // The program need not read its input; the variables have the same content.
        }
    }
}
