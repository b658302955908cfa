using System.Diagnostics;
using WeightSwarm.Core.Content.Provenance;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>Reads objects from a repository one at a time. See git-cat-file(1), --batch.</summary>
internal sealed class GitObjectReader : IDisposable
{
    private readonly Process _git;

    // Limits the total size read, because a few bytes in a pack can expand enormously.
    private long _remainingBytes = 2 * GitCommitProof.MaxBytes;

    /// <exception cref="GitException">Git cannot be started.</exception>
    public GitObjectReader(ScratchGitRepository repository)
    {
        _git = repository.Start(["cat-file", "--batch"]);
        // Drain stderr, because a full pipe would block git.
        _git.ErrorDataReceived += static (_, _) => { };
        _git.BeginErrorReadLine();
    }

    /// <summary>Returns an object's content, or null if it is missing or has another type.</summary>
    /// <param name="type">"commit", "tree" or "blob".</param>
    /// <param name="id">40 hexadecimal digits.</param>
    /// <exception cref="GitException">Git has exited, or the objects exceed the size limit.</exception>
    public ReadOnlyMemory<byte>? Read(string type, string id)
    {
        try
        {
            _git.StandardInput.Write(id + "\n");
            _git.StandardInput.Flush();
            var output = _git.StandardOutput.BaseStream;
            if (ReadLine(output).Split(' ') is not [_, var found, var length]) return null;
            var bytes = long.Parse(length, NumberStyles.None, CultureInfo.InvariantCulture);
            if ((_remainingBytes -= bytes) < 0)
                throw new GitException("the Git commit's folder listings are too large to verify") { IsFinal = true };
            var content = new byte[bytes];
            output.ReadExactly(content);
            _ = output.ReadByte();
            if (found == type) return content;
            return null;
        }
        catch (Exception e) when (e is IOException or FormatException)
        {
            throw new GitException("cannot read objects from git", e);
        }
    }

    public void Dispose()
    {
        if (!_git.HasExited) _git.Kill();
        _git.Dispose();
    }

    private static string ReadLine(Stream output)
    {
        var line = new System.Text.StringBuilder();
        while (output.ReadByte() is var next && next != '\n')
            line.Append(next < 0 ? throw new EndOfStreamException() : (char)next);
        return line.ToString();
    }
}
