using System.Diagnostics;
using System.Text;

namespace WeightSwarm.Tests.Support;

/// <summary>The git repository behind a model on the test hub. Large files are stored as LFS pointers.</summary>
internal static class HubGit
{
    public const string DefaultMessage = "Upload the model\n\nWith all files.";

    private const UnixFileMode Executable = UnixFileMode.UserExecute;

    /// <summary>Returns the repository's path, next to the model folder.</summary>
    public static string GetRepositoryPath(string files) => files + ".git";

    /// <summary>
    /// Commits a model folder deterministically and returns the commit id. The callback returns the blob to store for
    /// each file. The repository includes the history of the parent, if there is one.
    /// </summary>
    public static string Create(
        string files, Func<string, byte[]> getBlob, HubRepository? parent = null, string message = DefaultMessage)
    {
        var folder = GetRepositoryPath(files);
        if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
        Run(["init", "--quiet", "--bare", "--template=", "--initial-branch=main", folder]);
        if (parent is not null) Run(["--git-dir", folder, "fetch", GetRepositoryPath(parent.Folder), "main:main"]);
        var time = parent?.NextCommitTime.ToUnixTimeSeconds() ?? 1_700_000_060;
        using var stream = new MemoryStream();
        void Write(string text) => stream.Write(Encoding.UTF8.GetBytes(text));
        void WriteData(byte[] bytes)
        {
            Write($"data {bytes.Length}\n");
            stream.Write(bytes);
            Write("\n");
        }
        Write("commit refs/heads/main\nauthor A. Author <author@example.org> 1700000000 +0100\n"
            + $"committer Hub <hub@example.org> {time} +0000\n");
        WriteData(Encoding.UTF8.GetBytes(message));
        if (parent is not null) Write($"from {parent.Commit}\ndeleteall\n");
        foreach (var path in Directory.EnumerateFiles(files, "*", SearchOption.AllDirectories))
        {
            var isExecutable = (File.GetUnixFileMode(path) & Executable) != 0;
            Write($"M {(isExecutable ? "100755" : "100644")} inline {Path.GetRelativePath(files, path)}\n");
            WriteData(getBlob(path));
        }
        Run(["--git-dir", folder, "fast-import", "--quiet"], stream.ToArray());
        return Encoding.ASCII.GetString(Run(["--git-dir", folder, "rev-parse", "main"])).Trim();
    }

    /// <summary>Runs git without system or user configuration and returns its output.</summary>
    public static byte[] Run(IEnumerable<string> arguments, byte[]? input = null, string protocol = "")
    {
        var start = new ProcessStartInfo("git", arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["GIT_CONFIG_NOSYSTEM"] = "1";
        start.Environment["GIT_CONFIG_GLOBAL"] = "/dev/null";
        start.Environment["GIT_PROTOCOL"] = protocol;
        using var git = Process.Start(start)!;
        var errors = git.StandardError.ReadToEndAsync();
        using var output = new MemoryStream();
        var read = git.StandardOutput.BaseStream.CopyToAsync(output);
        git.StandardInput.BaseStream.Write(input ?? []);
        git.StandardInput.Close();
        git.WaitForExit();
        read.Wait();
        if (git.ExitCode != 0)
            throw new InvalidOperationException($"git {string.Join(' ', arguments)}: {errors.Result}");
        return output.ToArray();
    }
}
