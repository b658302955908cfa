using System.Text.RegularExpressions;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Core.Content.Models;

/// <summary>A weight file that main keeps from an earlier commit.</summary>
/// <param name="Commit">The first commit of the entry that has it.</param>
/// <param name="File">The file.</param>
/// <param name="IsListed">False if a loader might pick it from a listing instead of the current weights.</param>
public sealed record EarlierFile(ModelCommit Commit, ManifestFile File, bool IsListed);

/// <summary>Decides which files a name has beyond its commit's entry, and so which entries it covers.</summary>
internal static partial class CombinedFiles
{
    /// <summary>Adds the files of the commit's <paramref name="own"/> entries, and then earlier weights.</summary>
    public static ResolvedName AddTo(ResolvedName name, ImmutableArray<ModelCommit> own, NameScope scope)
    {
        var isSelection = own[0].Completeness == ModelFileSetCompleteness.Selection;
        // A dataset's loader reads every file that is listed.
        var earlier = own[0].IsDataset && !isSelection ? [] : name.Earlier;
        if (own.Length + earlier.Length == 1) return name;

        var files = new SortedDictionary<string, ManifestFile>(StringComparer.Ordinal);
        var (others, kept) = (new List<CoveredCommit>(), new List<EarlierFile>());
        var best = CommitEntryRanking.SelectBest(own);
        foreach (var commit in own)
        {
            var added = scope.FindFiles(commit)?.Files.Where(file => files.TryAdd(file.Path, file)).ToList();
            if (commit != own[0] && added is not []) others.Add(new(commit, [.. added ?? []], best.Contains(commit)));
        }
        var isKnown = own.All(commit => scope.FindFiles(commit) is not null);
        foreach (var commit in earlier.Select(one => one.Entry.FirstCommit))
        {
            if (scope.FindManifest(commit) is not { } manifest || !isKnown)
            {
                // Weights that are lost with their file list must still count against the name's health.
                var mayHaveMore = isSelection || commit.Entry.Tags.Contains("gguf")
                    || (isKnown && !files.Values.Any(file => IsConfig(file) || IsPartOrDefault(file.Path)));
                if (mayHaveMore && commit.ModelId != own[0].ModelId) others.Add(new(commit, [], IsSelection: false));
                continue;
            }
            var added = SelectWeights(commit, manifest, files, isSelection)
                .ExceptBy(kept.Select(one => one.File.Path), one => one.File.Path).ToList();
            kept.AddRange(added);
            var listed = added.Where(one => one.IsListed).Select(one => one.File).ToList();
            foreach (var file in listed) files.Add(file.Path, file);
            if (listed.Count > 0) others.Add(new(commit, [.. listed], isSelection));
        }

        var revision = name.Revision! with { Earlier = [.. kept] };
        if (kept.Exists(one => one.IsListed))
            revision = revision with { Commit = SubstituteCommitId.Create(revision.Commit, files.Values) };
        return name with { Revision = revision, Others = [.. others] };
    }

    /// <summary>Selects an earlier commit's weights that the current files lack, and cannot be mixed with.</summary>
    private static IEnumerable<EarlierFile> SelectWeights(
        ModelCommit commit, Manifest earlier, SortedDictionary<string, ManifestFile> current, bool isSelection)
    {
        var missing = earlier.Files.RemoveAll(file => current.ContainsKey(file.Path) || !IsWeights(file));
        if (missing.IsEmpty) yield break;
        var configs = current.Values.Concat(earlier.Files).Where(IsConfig)
            .ToLookup(file => ModelPath.GetFolder(file.Path));
        var taken = current.Values.Except(isSelection ? earlier.Files : [])
            .Where(file => IsWeights(file) || IsConfig(file)).ToLookup(file => GetSet(file.Path).Key);
        foreach (var file in missing)
        {
            var (set, isDefault) = GetSet(file.Path);
            // Only a selection can lack default weights without their owner having removed them.
            var isListed = !taken.Contains(set) && (isSelection || !isDefault);
            var hasOtherData = current.ContainsKey($"{file.Path}_data") || current.ContainsKey($"{file.Path}.data");
            if (isListed || !(hasOtherData || IsPartOrDefault(file.Path))) yield return new(commit, file, isListed);
        }

        // The files of a set are loaded together, or instead of each other, so all must come from one commit.
        (string Key, bool IsDefault) GetSet(string path)
        {
            var folder = ModelPath.GetFolder(path);
            if (GgufQuantisationSelector.IsProjector(path)) return ("projector", false);
            if (GgufQuantisationSelector.ListTags([path]) is [var tag]) return (tag.ToUpperInvariant(), false);
            if (ModelFileNames.IsAlternativeFormatFolder(folder)) return (folder, true);
            return configs.Contains(folder) || IsPartOrDefault(path) ? ("", true) : (path.Split(".onnx")[0], false);
        }
    }

    private static bool IsWeights(ManifestFile file) =>
        WeightFiles.IsWeights(file.Path, file.Bytes) || ModelFileNames.GetExtension(file.Path) == ".gguf";

    private static bool IsConfig(ManifestFile file) =>
        ModelPath.GetFileName(file.Path) is "config.json" or "adapter_config.json" or "params.json";

    private static bool IsPartOrDefault(string path) =>
        SplitFilePartName.Parse(path) is not null || ShardOrDefaultRegex().IsMatch(ModelPath.GetFileName(path));

    [GeneratedRegex(
        @"[0-9][-_]?of[-_]?[0-9]|(shard|mp_rank|layers?)[-_]?[0-9]|^(consolidated|weights|adapters|optimizer|" +
        @"(\w*pytorch_|tf_|flax_|rust_|adapter_|openvino_|open_clip_|saved_)?model|pytorch_lora_weights)(-[0-9]+)?\.",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex ShardOrDefaultRegex();
}
