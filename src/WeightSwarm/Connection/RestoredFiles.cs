using System.Globalization;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Cli.Connection;

/// <summary>
/// Gives what a restore made to the person who asked for it. The daemon writes as its own user, and only root can
/// change that: whoever calls with sudo finds files of their own afterwards, as after any other command.
/// </summary>
internal sealed class RestoredFiles
{
    private readonly string _folder;
    private readonly string[] _madeAbove;

    /// <summary>Looks which folders are there before the restore.</summary>
    /// <param name="folder">Absolute; where it puts the files.</param>
    public RestoredFiles(string folder)
    {
        _folder = folder;
        _madeAbove = [.. Above(folder).TakeWhile(path => !Directory.Exists(path))];
    }

    /// <summary>The user to whom they are given: who called sudo, else root.</summary>
    /// <exception cref="CliException">SUDO_UID is no number.</exception>
    public static uint Caller(Func<string, string?> environment)
    {
        if (environment("SUDO_UID") is not { Length: > 0 } text) return 0;
        if (uint.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var user)) return user;
        throw new CliException(ExitCode.Usage, "bad-environment", $"SUDO_UID is '{text}', and no user's number");
    }

    /// <summary>Gives them, and the folders made for them; what is not the daemon's stays as it is.</summary>
    /// <param name="files">Relative paths of the files that the restore made.</param>
    /// <param name="daemon">The user that the daemon runs as.</param>
    /// <param name="caller">The user who gets them.</param>
    /// <exception cref="IOException">The system refuses.</exception>
    public void Give(IReadOnlyList<string> files, uint daemon, uint caller)
    {
        var folders = files.SelectMany(FoldersOf).Distinct();
        foreach (var path in files.Concat(folders))
            FileOwner.Change(Path.Combine(_folder, path), daemon, caller);
        foreach (var path in _madeAbove) FileOwner.Change(path, daemon, caller);
    }

    private static IEnumerable<string> Above(string folder)
    {
        for (var at = folder; at is not null; at = Path.GetDirectoryName(at)) yield return at;
    }

    private static IEnumerable<string> FoldersOf(string file) =>
        Above(file).Skip(1).TakeWhile(folder => folder.Length > 0);
}
