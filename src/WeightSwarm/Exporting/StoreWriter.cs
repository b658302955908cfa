using WeightSwarm.Cli.Output;
using WeightSwarm.Node.Exporting;
using WeightSwarm.Node.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Exporting;

/// <summary>
/// Puts a model into the folder of another program: each file under a second name, so that it takes no room, and
/// that program may delete its name and never the node's. Nothing that is there is replaced.
/// </summary>
/// <param name="folder">That program's, absolute.</param>
/// <param name="daemon">The user as whom the daemon runs.</param>
/// <param name="copies">Copy what cannot be linked.</param>
/// <param name="made">Notes what is made.</param>
internal sealed class StoreWriter(string folder, uint daemon, bool copies, MadeThings made)
{
    private const UnixFileMode ReadByAll = UnixFileMode.UserRead | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    /// <summary>How many files got a second name, were copied, and were there before.</summary>
    public sealed record Outcome(int Linked, int Copied, int Kept)
    {
        /// <summary>What was there and says something else, and is not needed.</summary>
        public IReadOnlyList<StoredText> Others { get; init; } = [];
    }

    /// <summary>Does it; what is there already is left as it is.</summary>
    /// <exception cref="CliException">Something else is in the way, or the system refuses.</exception>
    public async Task<Outcome> WriteAsync(
        StoreLayout layout, ProgressDisplay.Report report, CancellationToken cancellation)
    {
        var texts = layout.Texts.Where(text => !IsThere(text)).ToList();
        var files = layout.Files.Where(file => !IsThere(file)).ToList();
        var others = texts.Where(text => Path.Exists(At(text.Path))).ToList();
        if (others.Find(text => text.IsNeeded) is { } other) throw InTheWay(At(other.Path));
        var copied = 0;
        foreach (var file in files)
        {
            cancellation.ThrowIfCancellationRequested();
            if (!Path.Exists(At(file.Path)) && await PutAsync(file.Source, At(file.Path), report, cancellation))
                copied++;
            if (file.Link.Length > 0) Link(file);
        }
        foreach (var text in texts.Except(others)) Write(At(text.Path), text.Text);
        return new Outcome(files.Count - copied, copied, layout.Files.Length - files.Count) { Others = others };
    }

    private string At(string path) => Path.Combine(folder, path);

    /// <exception cref="CliException">Another file has the name.</exception>
    private bool IsThere(StoredFile file)
    {
        var (path, link) = (At(file.Path), At(file.Link));
        var hasLink = file.Link.Length > 0 && HasName(link);
        // The program may have the file already, under another hash.
        if (hasLink && TargetOf(link) != path) return HasBytes(file, link);
        return HasName(path) && HasBytes(file, path) && (hasLink || file.Link.Length == 0);
    }

    private static bool HasBytes(StoredFile file, string path) =>
        FileStamp.Of(path) is { } stamp && (ulong)stamp.Bytes == file.Source.Bytes ? true : throw InTheWay(path);

    /// <summary>Also of a link that leads nowhere.</summary>
    private static bool HasName(string path) => new System.IO.FileInfo(path) is not { Exists: false, LinkTarget: null };

    private static string TargetOf(string link) => new System.IO.FileInfo(link).LinkTarget is { } target
        ? Path.GetFullPath(Path.Combine(Path.GetDirectoryName(link)!, target)) : link;

    private bool IsThere(StoredText text)
    {
        var path = At(text.Path);
        return File.Exists(path) && File.ReadAllText(path).Contains(text.Mark, StringComparison.Ordinal);
    }

    /// <returns>Whether the file was copied.</returns>
    private async Task<bool> PutAsync(
        LocatedFileInfo file, string path, ProgressDisplay.Report report, CancellationToken cancellation)
    {
        made.MakeFolderOf(path);
        if (file.Bytes == 0)
        {
            Write(path, "");
            return false;
        }
        var outcome = HardLink.Make(file.Place, path, out var reason);
        if (outcome == LinkOutcome.Made)
        {
            CheckLinked(file.Place, path);
            return false;
        }
        if (outcome == LinkOutcome.Exists) throw InTheWay(path);
        if (!copies) throw Refused(outcome, file.Place, reason);
        await CheckedCopy.MakeAsync(file, path, report, cancellation);
        made.Add(path);
        return true;
    }

    /// <summary>
    /// With sudo any file could be linked: only those are that the daemon or the folder's owner has anyway. The
    /// service's own are for its group alone, and the program has to read them.
    /// </summary>
    private void CheckLinked(string place, string path)
    {
        if (!Session.IsRoot) return;
        var owner = FileOwner.Of(path);
        if (owner != daemon && owner != made.Owner)
        {
            File.Delete(path);
            throw new CliException(
                ExitCode.Refused, "not-yours",
                $"'{place}' belongs to another user, and is not given away; --copy copies it");
        }
        if (owner == daemon && owner != made.Owner)
            File.SetUnixFileMode(path, File.GetUnixFileMode(path) | ReadByAll);
    }

    private void Link(StoredFile file)
    {
        var link = At(file.Link);
        if (HasName(link)) return;
        made.MakeFolderOf(link);
        File.CreateSymbolicLink(link, Path.GetRelativePath(Path.GetDirectoryName(link)!, At(file.Path)));
        made.Add(link);
    }

    private void Write(string path, string text)
    {
        made.MakeFolderOf(path);
        using (var file = new StreamWriter(new FileStream(path, FileMode.CreateNew, FileAccess.Write)))
            file.Write(text);
        made.Add(path);
    }

    private static CliException InTheWay(string path) => new(
        ExitCode.Refused, "exists", $"'{path}' is there and is another file; move it away, or name another folder");

    private CliException Refused(LinkOutcome outcome, string place, string reason)
    {
        const string Others = "--copy copies the files, and 'weightswarm env' has programs load them from this node "
            + "without a copy";
        return outcome switch
        {
            LinkOutcome.OtherVolume => new CliException(
                ExitCode.Refused, "other-volume",
                $"'{folder}' is on another file system than '{place}', so a file cannot be in both; {Others}"),
            LinkOutcome.NotPermitted when !Session.IsRoot => new CliException(
                ExitCode.Refused, "not-permitted",
                $"'{place}' belongs to another user, and may not be linked by you ({reason}): run the same command "
                    + "with sudo; what it makes is yours all the same"),
            _ => new CliException(
                ExitCode.Refused, "no-link", $"'{place}' cannot be linked into '{folder}' ({reason}); {Others}"),
        };
    }
}
