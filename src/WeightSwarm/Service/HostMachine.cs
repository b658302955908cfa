using System.Diagnostics;
using System.Runtime.InteropServices;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Service;

/// <summary>The exit code and trimmed output (stdout, then stderr) of an external program.</summary>
internal sealed record ExternalProgramResult(int Code, string Output);

/// <summary>The machine that the service is installed on. Tests substitute their own.</summary>
internal sealed record HostMachine
{
    /// <summary>Prefix for every absolute path that is read or written; empty on the real machine.</summary>
    public required string Root { get; init; }

    public required bool IsRoot { get; init; }

    /// <summary>The folder that this program was built or installed into.</summary>
    public required string ProgramFolder { get; init; }

    /// <summary>The folder of the .NET installation in use; null for a self-contained build.</summary>
    public required string? DotnetFolder { get; init; }

    public required Func<string, IReadOnlyList<string>, CancellationToken, Task<ExternalProgramResult>> Run
    { get; init; }

    /// <summary>The host name; empty if it is unknown.</summary>
    public string HostName { get; init; } = "";

    /// <summary>Looks up an account by name; null if there is none.</summary>
    public Func<string, UnixUser?> FindUser { get; init; } = _ => null;

    /// <summary>Returns the mount that contains a real path; null if none is listed.</summary>
    public Func<string, MountEntry?> FindMount { get; init; } = MountEntry.Find;

    /// <summary>Returns the owner of an existing real path: the name, or the id if it has no account.</summary>
    public Func<string, string> GetOwner { get; init; } = path =>
    {
        var owner = UnixUser.Find(FileOwner.GetUserId(path));
        return owner.Name.Length > 0 ? owner.Name : $"{owner.Id}";
    };

    /// <summary>
    /// Asks the kernel whether the service's user can read or write a path, which covers ACLs, parent folders and mount
    /// options. Needs root.
    /// </summary>
    public Func<string, FileAccess, bool> ServiceCanAccess { get; init; } = (path, access) =>
    {
        using (UnixUserImpersonation.Become(GetUser(ServiceInstaller.User)))
            return access == FileAccess.Write ? Posix.GetWriteError(path) is null : !FileAccessCheck.IsReadDenied(path);
    };

    /// <summary>
    /// Creates a folder owned by the named user; pass null on a file system without owners. See
    /// <see cref="UserOwnedFolderCreator"/>.
    /// </summary>
    public Action<string, string?> CreateFolder { get; init; } =
        (path, user) => UserOwnedFolderCreator.Create(path, user is null ? null : GetUser(user));

    /// <summary>The machine that this process runs on.</summary>
    public static HostMachine Current { get; } = new()
    {
        Root = "",
        IsRoot = Environment.IsPrivilegedProcess,
        ProgramFolder = Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory),
        DotnetFolder = FindDotnet(RuntimeEnvironment.GetRuntimeDirectory(), AppContext.BaseDirectory),
        HostName = Environment.MachineName,
        Run = RunProgramAsync,
        FindUser = UnixUser.Find,
    };

    /// <summary>Prefixes an absolute path with <see cref="Root"/>, which only tests set.</summary>
    public string ResolvePath(string path) => Root + path;

    /// <summary>Runs a program that must succeed.</summary>
    /// <exception cref="CommandException">It failed.</exception>
    public async Task RequireAsync(string program, IReadOnlyList<string> arguments, CancellationToken cancellation)
    {
        var result = await Run(program, arguments, cancellation);
        if (result.Code == 0) return;
        throw new CommandException(ErrorCode.ProgramFailed,
            $"'{program} {string.Join(' ', arguments)}' exited with code {result.Code}: {result.Output}");
    }

    /// <summary>Resolves the symbolic links in an absolute path; null if one is dangling.</summary>
    public string? FindRealPath(string path)
    {
        try
        {
            return SymlinkPathResolver.Resolve(ResolvePath(path))[Root.Length..] is { Length: > 0 } real ? real : "/";
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>Whether systemd is the init system, using the same test as sd_booted(3).</summary>
    public bool HasSystemd => Directory.Exists(ResolvePath("/run/systemd/system"));

    /// <param name="runtime">The runtime folder, such as .../dotnet/shared/Microsoft.NETCore.App/10.0.0/</param>
    /// <param name="program">The program's folder.</param>
    /// <returns>See <see cref="DotnetFolder"/>.</returns>
    internal static string? FindDotnet(string runtime, string program) =>
        Path.TrimEndingDirectorySeparator(runtime) == Path.TrimEndingDirectorySeparator(program)
            ? null
            : Path.GetFullPath(Path.Combine(runtime, "..", "..", ".."));

    private static UnixUser GetUser(string name) =>
        UnixUser.Find(name) ?? throw new IOException($"there is no user '{name}'");

    private static async Task<ExternalProgramResult> RunProgramAsync(
        string program, IReadOnlyList<string> arguments, CancellationToken cancellation)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var process = Process.Start(start) ?? throw new IOException($"'{program}' did not start");
        var output = process.StandardOutput.ReadToEndAsync(cancellation);
        var error = process.StandardError.ReadToEndAsync(cancellation);
        await process.WaitForExitAsync(cancellation);
        return new ExternalProgramResult(process.ExitCode, (await output + await error).Trim());
    }
}
