using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Restore;

/// <summary>
/// The files of a model to restore, as ascending indexes into the manifest and the .torrent. Files start on piece
/// boundaries, so each piece belongs to one file.
/// </summary>
public sealed record RestoreFileSelection(ModelContent Content, ImmutableArray<int> Indexes)
{
    /// <summary>The selected files that are not in the torrent, and so not among <see cref="Files"/>.</summary>
    internal ImmutableArray<ManifestFile> Attached { get; init; } = [];

    /// <summary>The commit whose files were selected, which may be attached to the torrent's.</summary>
    internal ModelCommit Commit { get; private init; } = Content.Commit;

    internal ImmutableArray<ManifestFile> Files => [.. Indexes.Select(i => Content.Manifest.Files[i])];

    internal long Bytes => Files.Sum(f => f.Bytes);

    private IEnumerable<int> Pieces => Indexes.Select(index => Content.Metainfo.Files[index])
        .SelectMany(file => Enumerable.Range(file.FirstPiece, file.Pieces));

    /// <summary>Selects the files that match any pattern, or all files if there are no patterns.</summary>
    /// <exception cref="CommandException">A pattern matches no file.</exception>
    public static RestoreFileSelection Create(ModelContent content, ImmutableArray<FileGlob> globs)
    {
        var model = content.Commit.Model;
        var chosen = FilePatterns.Select(
            content.CommitManifest.Files, file => file.Path, globs, model,
            $"`weightswarm show {ShellQuoting.Quote(model)}` lists its files").ToHashSet();
        var files = content.Manifest.Files;
        var indexes = Enumerable.Range(0, files.Length).Where(i => chosen.Contains(files[i]));
        return new(content.ForFirstCommit(), [.. indexes])
        {
            Attached = [.. chosen.Except(files)],
            Commit = content.Commit,
        };
    }

    internal RestoreFileSelection Narrow(IEnumerable<ManifestFile> files)
    {
        var wanted = files.Select(file => file.Path).ToHashSet();
        return new(Content, Indexes.RemoveAll(index => !wanted.Contains(Content.Manifest.Files[index].Path)));
    }

    /// <summary>Returns the bytes of the selected files that are in the flagged pieces.</summary>
    internal long GetBytes(bool[] pieces) => Pieces.Where(piece => pieces[piece]).Sum(Content.Metainfo.GetPieceBytes);

    /// <summary>Lists the pieces of the selected files that are not flagged, in ascending order.</summary>
    internal List<int> ListMissing(bool[] pieces) => [.. Pieces.Where(piece => !pieces[piece])];

    /// <summary>Describes the download of just these files.</summary>
    public RestoreTorrent ToTorrent() =>
        new(Content.Entry.Model, Content.Metainfo.ToEngineBytes(), GetPriorities()) { Selection = this };

    /// <summary>Returns each piece's download priority: 1 if it belongs to a selected file, otherwise 0.</summary>
    private byte[] GetPriorities()
    {
        var priorities = new byte[Content.Metainfo.Pieces];
        foreach (var piece in Pieces) priorities[piece] = 1;
        return priorities;
    }
}
