using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Cli.Service;

/// <summary>Decides which absolute paths the system service may be given access to, without reading the disk.</summary>
internal static class ServicePathRules
{
    // The unit makes these appear empty to the service.
    private static readonly string[] _homes = ["/home", "/root", "/run/user"];

    // System folders, including everything inside them.
    private static readonly string[] _system =
        ["/bin", "/boot", "/dev", "/etc", "/lib", "/lib32", "/lib64", "/proc", "/run", "/sbin", "/sys", "/usr"];

    // System folders whose subfolders may hold user data.
    private static readonly string[] _shared = ["/", "/run/media", "/var", "/var/lib", "/var/cache", "/var/log"];

    private static readonly string[] _temporary = ["/tmp", "/var/tmp"];

    /// <summary>Whether a path is in a home folder, which systemd hides from the service by default.</summary>
    public static bool IsHome(string path) => _homes.Any(home => Paths.IsWithin(path, home));

    /// <summary>Whether a path is a user's entire home folder, or the folder of all homes.</summary>
    public static bool IsWholeHome(string path) => _homes.Contains(path) || Path.GetDirectoryName(path) == "/home";

    /// <summary>Whether a path is one of the system's own folders, or inside one.</summary>
    public static bool IsSystem(string path) => _shared.Contains(path)
        || (!Paths.IsWithin(path, "/run/media")
            && !IsHome(path) && _system.Any(folder => Paths.IsWithin(path, folder)));

    /// <summary>Returns why the service must not write to a path, with a remedy; null if it may.</summary>
    public static string? GetWriteRejection(string path)
    {
        if (IsSystem(path))
            return $"'{path}' is a system folder: specify one of your own, such as /mnt/disk2";
        if (_temporary.Any(folder => Paths.IsWithin(path, folder)))
            return $"'{path}' is temporary storage that the system cleans up: specify another folder, such as " +
                "/mnt/disk2";
        if (Paths.IsWithin(path, SystemdServiceUnit.StateFolder))
            return $"'{path}' is in the service's state folder, which it can already write to: leave out --folder";
        return null;
    }
}
