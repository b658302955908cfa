using System.Diagnostics;

namespace WeightSwarm.Tests.Support;

/// <summary>The privileges of this process. In a container, even root may lack capabilities.</summary>
internal static class Privileges
{
    // Bit numbers from linux/capability.h.
    private const int Chown = 0, DacOverride = 1, Fowner = 3, NetAdmin = 12;

    // These are tried, because a user namespace or a seccomp filter can deny what the capabilities allow.
    private static readonly Lazy<bool> _canSwitchUser =
        new(() => Succeeds("setpriv --reuid=65534 --regid=65534 --clear-groups true"));
    private static readonly Lazy<bool> _canUnshare = new(() => Succeeds("unshare --net --mount true"));

    /// <summary>Whether this process can read and write files whatever their modes.</summary>
    public static bool BypassesFileModes => HasCapability(DacOverride);

    /// <summary>Whether this process can become another user, give files away, and still change them.</summary>
    public static bool CanActAsOtherUsers =>
        BypassesFileModes && HasCapability(Chown) && HasCapability(Fowner) && _canSwitchUser.Value;

    /// <summary>Whether this process can create namespaces, and set up mounts, links and users in them.</summary>
    public static bool CanUseNamespaces => CanActAsOtherUsers && HasCapability(NetAdmin) && _canUnshare.Value;

    private static bool HasCapability(int bit)
    {
        const string Field = "CapEff:";
        var line = File.ReadLines("/proc/self/status").First(text => text.StartsWith(Field, StringComparison.Ordinal));
        var effective = Convert.ToUInt64(line[Field.Length..].Trim(), 16);
        return (effective & (1UL << bit)) != 0;
    }

    private static bool Succeeds(string command)
    {
        using var shell = Process.Start("sh", ["-c", $"{command} 2>/dev/null"]);
        shell.WaitForExit();
        return shell.ExitCode == 0;
    }
}
