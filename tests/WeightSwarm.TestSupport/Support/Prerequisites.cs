using System.Diagnostics;
using WeightSwarm.Torrent;

namespace WeightSwarm.Tests.Support;

/// <summary>Ends a test that this machine cannot run. <see cref="SkippingTestFramework"/> reports it.</summary>
internal sealed class MissingPrerequisiteException(string message) : Exception(message);

/// <summary>
/// Checks for what a test needs beyond the build. Without it the test is skipped, except in CI, where it fails.
/// </summary>
internal static class Prerequisites
{
    private const string Python = "/usr/bin/python3", Remedy = "on Debian, `./deploy/packages --tests` installs it";

    // These also appear as arguments of wrappers such as `ip netns exec`.
    private static readonly HashSet<string> _tools =
    [
        Python, "python3", "aria2c", "transmission-cli", "qbittorrent-nox", "rtorrent", "curl", "ip", "mkfs.btrfs",
        "npm", "prometheus", "promtool",
    ];

    public static bool IsCi => Environment.GetEnvironmentVariable("CI") is { Length: > 0 } and not ("false" or "0");

    /// <summary>Returns the reason for skipping a test that needs mounts or namespaces; null if it must run.</summary>
    public static string? SkipWithoutNamespaces(string purpose) =>
        IsCi || Privileges.CanUseNamespaces ? null : $"needs root with all capabilities, to {purpose}";

    public static void Require(bool isMet, string reason)
    {
        if (!isMet) throw new MissingPrerequisiteException(reason);
    }

    /// <summary>Requires a fix or hook that the system's libtorrent lacks.</summary>
    public static void RequirePatchedEngine() =>
        Require(LibtorrentEngine.IsPatched, "needs the package's libtorrent, which `tests/run --all` uses");

    /// <summary>Requires a program, given by its absolute path or by its name on PATH.</summary>
    public static void RequireTool(string program) => Require(
        (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':')
            .Any(folder => File.Exists(Path.Combine(folder, program))),
        $"needs {program}: {(program == "npm" ? "install Node.js 26" : Remedy)}");

    /// <summary>Requires the third-party programs in a command, and the modules of its Python scripts.</summary>
    public static void RequireCommand(string program, IEnumerable<string> arguments)
    {
        foreach (var word in arguments.Prepend(program))
        {
            if (_tools.Contains(word)) RequireTool(word);
            var isScript = word.EndsWith(".py", StringComparison.Ordinal) && File.Exists(word);
            var code = isScript ? File.ReadAllText(word) : word;
            if (code.Contains("nft ", StringComparison.Ordinal)) RequireTool("nft");
            if (code.Contains("import libtorrent", StringComparison.Ordinal)) RequireModule("libtorrent");
            if (code.Contains("import grpc", StringComparison.Ordinal)) RequireModule("grpc_tools");
        }
    }

    /// <summary>Starts a process after <see cref="RequireCommand"/>.</summary>
    public static Process Start(ProcessStartInfo start)
    {
        RequireTool(start.FileName);
        RequireCommand(start.FileName, start.ArgumentList);
        return Process.Start(start)!;
    }

    private static void RequireModule(string name)
    {
        RequireTool(Python);
        using var python = Process.Start(
            Python, ["-c", "import importlib.util, sys; sys.exit(not importlib.util.find_spec(sys.argv[1]))", name]);
        python.WaitForExit();
        Require(python.ExitCode == 0, $"needs the Python module {name}: {Remedy}");
    }
}
