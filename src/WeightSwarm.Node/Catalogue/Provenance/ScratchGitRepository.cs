using System.ComponentModel;
using System.Diagnostics;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>
/// An empty scratch repository in which git runs in isolation. No user, system or clone configuration applies: there
/// are no hooks, filters or prompts, and only http and https are allowed. Its folder is deleted on disposal.
/// </summary>
internal sealed class ScratchGitRepository : IDisposable
{
    private static readonly TimeSpan _pollInterval = TimeSpan.FromMilliseconds(200);

    private readonly string _folder;

    public ScratchGitRepository(string folder)
    {
        _folder = folder;
        Dispose();
        Directory.CreateDirectory(Path.Combine(folder, "objects"));
        Directory.CreateDirectory(Path.Combine(folder, "refs"));
        File.WriteAllText(Path.Combine(folder, "HEAD"), "ref: refs/heads/main\n");
    }

    /// <summary>An additional Git object directory to read, such as that of the user's clone; empty if none.</summary>
    public string Objects { get; init; } = "";

    /// <summary>Starts git. The caller must read its output.</summary>
    /// <param name="arguments">The arguments, which are passed without a shell.</param>
    /// <param name="settings">Configuration for this call. It is passed in the environment to keep it off the command
    /// line.</param>
    /// <exception cref="GitException">Git cannot be started.</exception>
    public Process Start(IEnumerable<string> arguments, params IEnumerable<(string Name, string Value)> settings)
    {
        var start = new ProcessStartInfo("git", arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardErrorEncoding = Encoding.UTF8,
            WorkingDirectory = _folder,
            InheritedHandles = [], // libtorrent does not mark its descriptors close-on-exec.
        };
        var path = start.Environment.TryGetValue("PATH", out var known) ? known : null;
        start.Environment.Clear();
        foreach (var (name, value) in BuildEnvironment(path ?? "/usr/bin:/bin", [.. settings]))
            start.Environment[name] = value;
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception e)
        {
            throw new GitException("git is not installed on this machine", e) { IsFinal = true };
        }
    }

    /// <summary>
    /// Runs git to completion; see <see cref="Start"/>. Git is killed on timeout or cancellation.
    /// <paramref name="maxBytes"/> limits the size of the repository.
    /// </summary>
    /// <exception cref="GitException">Git failed, timed out or exceeded the size limit.</exception>
    public async Task RunAsync(
        IEnumerable<string> arguments, IEnumerable<(string Name, string Value)> settings, TimeSpan timeout,
        long maxBytes, TimeProvider time, CancellationToken cancellation)
    {
        using var git = Start(arguments, settings);
        try
        {
            git.StandardInput.Close();
            var (output, errors) = (git.StandardOutput.ReadToEndAsync(cancellation), git.StandardError.ReadToEndAsync(
                cancellation));
            var exited = git.WaitForExitAsync(cancellation);
            var started = time.GetTimestamp();
            while (!await exited.EndsWithinAsync(_pollInterval, time, cancellation))
            {
                if (time.GetElapsedTime(started) > timeout)
                    throw new GitException($"git timed out after {timeout.TotalSeconds:0} s");
                if (GetSize() > maxBytes)
                    throw new GitException($"git received more than {maxBytes >> 20} MiB for one commit")
                    {
                        IsFinal = true,
                    };
            }
            await exited;
            await output;
            if (git.ExitCode != 0) throw GitException.FromErrorOutput(await errors);
        }
        finally
        {
            if (!git.HasExited)
            {
                git.Kill(entireProcessTree: true);
                await git.WaitForExitAsync(CancellationToken.None);
            }
        }
    }

    public void Dispose()
    {
        try
        {
            if (Directory.Exists(_folder)) Directory.Delete(_folder, recursive: true);
        }
        catch (IOException)
        {
            // A killed process may have written one last file. It is removed later with the parent folder.
        }
    }

    private Dictionary<string, string> BuildEnvironment(string path, (string Name, string Value)[] settings)
    {
        (string Name, string Value)[] all =
        [
            ("core.hooksPath", "/dev/null"), ("credential.helper", ""), ("gc.auto", "0"), ("safe.directory", "*"),
            .. settings,
        ];
        var variables = new Dictionary<string, string>
        {
            ["PATH"] = path,
            ["HOME"] = _folder,
            ["LC_ALL"] = "C",
            ["GIT_DIR"] = _folder,
            ["GIT_CONFIG_NOSYSTEM"] = "1",
            ["GIT_CONFIG_SYSTEM"] = "/dev/null",
            ["GIT_CONFIG_GLOBAL"] = "/dev/null",
            ["GIT_ATTR_NOSYSTEM"] = "1",
            ["GIT_ALLOW_PROTOCOL"] = "http:https",
            ["GIT_NO_LAZY_FETCH"] = "1",
            ["GIT_NO_REPLACE_OBJECTS"] = "1",
            ["GIT_TERMINAL_PROMPT"] = "0",
            ["GIT_ASKPASS"] = "false",
            ["GIT_CONFIG_COUNT"] = FormattableString.Invariant($"{all.Length}"),
        };
        if (Objects.Length > 0) variables["GIT_ALTERNATE_OBJECT_DIRECTORIES"] = Quote(Objects);
        foreach (var (index, (name, value)) in all.Index())
        {
            variables[FormattableString.Invariant($"GIT_CONFIG_KEY_{index}")] = name;
            variables[FormattableString.Invariant($"GIT_CONFIG_VALUE_{index}")] = value;
        }
        return variables;
    }

    // The variable is a colon-separated list, so quote the path in case it contains a colon.
    private static string Quote(string path) => "\"" + path.Replace("\\", "\\\\", StringComparison.Ordinal)
        .Replace("\"", "\\\"", StringComparison.Ordinal) + "\"";

    private long GetSize()
    {
        try
        {
            return new DirectoryInfo(_folder).EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Length);
        }
        catch (IOException)
        {
            // Git renamed a file during the enumeration.
            return 0;
        }
    }
}
