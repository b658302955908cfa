namespace WeightSwarm.Cli.Connection;

/// <summary>Finds the home folder of the user who ran the command (under sudo, not root's).</summary>
internal static class InvokingUserHome
{
    private const string PasswdPath = "/etc/passwd";

    /// <summary>Returns the absolute path of the user's home folder, or an empty string if there is none.</summary>
    public static string Find(Func<string, string?> environment, bool isRoot) =>
        isRoot && environment("SUDO_USER") is { Length: > 0 } user && ReadHomeFromPasswd(user) is { Length: > 0 } home
            ? home
            : environment("HOME") ?? "";

    /// <summary>Reads a user's home folder from the sixth field of their passwd(5) entry.</summary>
    private static string? ReadHomeFromPasswd(string user)
    {
        try
        {
            return File.ReadLines(PasswdPath).Select(line => line.Split(':'))
                .FirstOrDefault(fields => fields.Length > 5 && fields[0] == user)?[5];
        }
        catch (IOException)
        {
            return null;
        }
    }
}
