using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Add;

namespace WeightSwarm.Cli.Exporting;

/// <summary>
/// Points a cached repository's references at the exported snapshots, except where they lead to a working download that
/// may be newer. <c>paths</c> are those of the exported files.
/// </summary>
internal sealed class HubRefWriter(ExportFolder repository, V1.HubDownloadInfo download, HashSet<string> paths)
{
    private const int ShortDigits = 12;

    /// <inheritdoc cref="ExportResult.Notes"/>
    public List<string> Notes { get; } = [];

    /// <summary>Writes the references, and returns whether main leads to the exported files.</summary>
    public bool Write()
    {
        var snapshots = download.Snapshots.Select(one => CachedSnapshot.Read(repository, one.Commit)).ToList();
        foreach (var (info, snapshot) in download.Snapshots.Zip(snapshots).Where(pair => pair.Second.Files.Count > 0))
            foreach (var name in info.Refs)
                Update(name, snapshot);

        var exported = snapshots[^1];
        var isMain = download.Snapshots[^1].Refs.Contains(GitRef.Main);
        if (!isMain && exported.Weights.Exists(file => file.IsGguf)) ExposeToLlamaCpp(exported);
        var main = Read(GitRef.Main);
        if (main is null) return false;
        var hidden = ListHidden(exported, main);
        if (hidden.Find(file => file.IsGguf) is { } gguf)
            Notes.Add("llama.cpp's -hf reads only main, which has another version; to load this one, use -m " +
                repository.Resolve(HubCache.GetSnapshotPath(exported.Commit, gguf.Path)));
        return isMain && hidden.Count == 0;
    }

    private void Update(string name, CachedSnapshot exported)
    {
        if (Read(name) is not { } old)
        {
            repository.WriteText($"refs/{name}", exported.Commit);
            return;
        }
        if (old.Commit == exported.Commit) return;
        var isMain = name == GitRef.Main;
        var reason = FindReasonToReplace(old, exported, isMain);
        if (reason is not null) Replace(name, old, isMain ? Combine(exported, old) : exported, reason);
        else if (isMain && exported.ListQuantisationsMissingFrom(old).Count > 0) AddToMain(old, exported);
        else if (ListHidden(exported, old).Count > 0)
            Notes.Add($"Kept {repository.Resolve($"refs/{name}")}, because it leads to a download that may be newer. " +
                "To replace it, delete that file and export again");
    }

    private string? FindReasonToReplace(CachedSnapshot old, CachedSnapshot exported, bool isMain)
    {
        if (old.Weights.Count == 0 && exported.Weights.Count > 0) return "has no weights";
        if (!old.WorksLike(exported) || old.IsFragmentOf(exported)) return "lacks the exported files";
        var isSuperseded = isMain && download.Superseded
            .Any(commit => commit == old.Commit || SubstituteCommitId.StandsFor(old.Commit, commit));
        // An export of a few files must not displace a whole model.
        return isSuperseded && exported.WorksLike(old) ? "is older" : null;
    }

    // llama.cpp cannot ask for a revision. It reads main, or else any one reference that is not in a subfolder.
    private void ExposeToLlamaCpp(CachedSnapshot exported)
    {
        var visible = repository.List("refs").Where(name => !name.Contains('/', StringComparison.Ordinal))
            .Select(Read).OfType<CachedSnapshot>().ToList();
        var other = Read(GitRef.Main) ?? visible.Find(one => one.Commit != exported.Commit);
        if (other is not null) AddToMain(other, exported);
        else if (visible.Count == 0) repository.WriteText($"refs/{Shorten(exported.Commit)}", exported.Commit);
    }

    private void AddToMain(CachedSnapshot main, CachedSnapshot exported) =>
        Replace(GitRef.Main, main, Combine(main, exported), "lacks an exported quantisation; its own files still load");

    /// <summary>
    /// Adds another snapshot's further quantisations. The result gets a substitute ID, because no commit has them all.
    /// </summary>
    private CachedSnapshot Combine(CachedSnapshot preferred, CachedSnapshot other)
    {
        var further = other.ListQuantisationsMissingFrom(preferred);
        if (further.Count == 0) return preferred;
        var files = further.UnionBy(preferred.Files, file => file.Path)
            .OrderBy(file => file.Path, StringComparer.Ordinal).ToList();
        var commit = SubstituteCommitId.Extend(
            preferred.Commit, string.Concat(files.Select(file => $"{file.Target} {file.Path}\n")));
        foreach (var file in files) repository.Link(HubCache.GetSnapshotPath(commit, file.Path), file.Target);
        return new(commit, files);
    }

    private void Replace(string name, CachedSnapshot old, CachedSnapshot chosen, string reason)
    {
        if (chosen.Commit == old.Commit) return;
        var path = $"refs/{name}";
        var verb = repository.Exists(path) ? "Replaced" : "Created";
        var previous = old.Commit.Length > 0 ? Shorten(old.Commit) : "an invalid commit";
        repository.WriteText(path, chosen.Commit);
        Notes.Add($"{verb} {repository.Resolve(path)}: it now leads to {Shorten(chosen.Commit)} instead of " +
            $"{previous}, whose cached snapshot {reason}");
    }

    private List<CachedSnapshotFile> ListHidden(CachedSnapshot exported, CachedSnapshot loaded) =>
        [.. exported.Files.Where(file => paths.Contains(file.Path)).Except(loaded.Files)];

    private CachedSnapshot? Read(string name) =>
        repository.ReadText($"refs/{name}") is { } commit ? CachedSnapshot.Read(repository, commit.Trim()) : null;

    private static string Shorten(string commit) => commit[..Math.Min(commit.Length, ShortDigits)];
}
