using System.Runtime.InteropServices;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Cli.Connection;

/// <summary>
/// Applies a group membership that was granted after the user logged in. A login keeps the groups that it started with,
/// so the command is restarted through sg(1), which checks the membership itself.
/// </summary>
internal static class PendingGroupMembership
{
    // Set for the restarted command, so that it is restarted only once.
    private const string Variable = "WEIGHTSWARM_GROUP_APPLIED";
    private const string Sg = "/usr/bin/sg";

    /// <summary>Replaces this process with the same command as a member. Returns if that is not possible.</summary>
    public static void RestartIfMember(string group)
    {
        if (Environment.GetEnvironmentVariable(Variable) is not null || Environment.ProcessPath is not { } program
            || !File.Exists(Sg) || File.ReadLines("/proc/self/status").Contains("NoNewPrivs:\t1")) return;
        var groups = File.ReadLines("/etc/group").Select(line => line.Split(':')).Where(fields => fields.Length == 4)
            .ToList();
        if (!groups.Exists(fields => fields[0] == group && fields[3].Split(',').Contains(Environment.UserName))) return;
        // sg also takes a number, but not in every version.
        var id = GetGroupId().ToString(CultureInfo.InvariantCulture);
        var primary = groups.Find(fields => fields[2] == id)?[0] ?? id;
        var arguments = File.ReadAllText("/proc/self/cmdline").Split('\0')[1..^1];
        _ = Execute(Sg, [Sg, group, "-c", FormatCommand(primary, [program, .. arguments]), null]);
    }

    /// <summary>
    /// Returns the shell command for sg. A second sg restores the primary group, which new files get, and keeps the
    /// added one as a supplementary group.
    /// </summary>
    internal static string FormatCommand(string primaryGroup, IEnumerable<string> command) =>
        $"exec {Sg} {Quote(primaryGroup)} -c " + Quote($"{Variable}=1 exec {string.Join(' ', command.Select(Quote))}");

    /// <summary>Quotes a word for /bin/sh, which may lack the $'…' form of <see cref="ShellQuoting"/>.</summary>
    private static string Quote(string word) => $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    [DllImport("libc", EntryPoint = "getgid")]
    private static extern uint GetGroupId();

    [DllImport("libc", EntryPoint = "execv", BestFitMapping = false)]
    private static extern int Execute(
        [MarshalAs(UnmanagedType.LPUTF8Str)] string path,
        [MarshalAs(UnmanagedType.LPArray, ArraySubType = UnmanagedType.LPStr)] string?[] arguments);
}
