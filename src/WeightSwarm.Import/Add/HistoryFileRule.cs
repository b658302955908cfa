using WeightSwarm.Core.Content.Models;
using WeightSwarm.Formats.Metadata;

namespace WeightSwarm.Import.Add;

/// <summary>
/// Decides which files an earlier commit may have if it is to be published without a preview. Its authors may have
/// deleted or changed any other file for a reason. Does no I/O.
/// </summary>
/// <param name="added">The files of the model's commits that somebody added, which are public already.</param>
/// <param name="namedCode">The paths of the code that the earlier commit's configurations name.</param>
internal sealed class HistoryFileRule(IReadOnlyCollection<ManifestFile> added, IEnumerable<string> namedCode)
{
    private readonly ILookup<string, ManifestFile> _added = added.ToLookup(file => file.Path);
    private readonly HashSet<string> _namedCode = [.. namedCode];
    private readonly HashSet<string> _folders =
        ["", LoaderFiles.TemplateFolder, .. added.Select(file => GetFolder(file.Path))];

    /// <summary>Says why a commit is left out, given the path that <see cref="FindForbidden"/> returned.</summary>
    public static string Explain(string path) => $"'{path}' is not a card, a licence or a file that loaders read";

    /// <summary>Whether a file may be published. One without a hash passes if an added file has its size.</summary>
    public bool Allows(CommitFile file)
    {
        if (_added[file.Path].Any(file.MayBe)) return true;
        // No loader reads the configuration of a deleted checkpoint or training run.
        if (!_folders.Contains(GetFolder(file.Path))) return false;
        return LoaderFiles.IsKnownName(file.Path) || _namedCode.Contains(file.Path);
    }

    /// <summary>Returns the path of the first file that may not be published; null if there is none.</summary>
    public string? FindForbidden(IEnumerable<CommitFile> files) =>
        files.Where(file => !Allows(file)).Select(file => file.Path).FirstOrDefault();

    private static string GetFolder(string path) => path[..(path.LastIndexOf('/') + 1)];
}
