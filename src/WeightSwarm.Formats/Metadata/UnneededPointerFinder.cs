using System.Text.RegularExpressions;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;

namespace WeightSwarm.Formats.Metadata;

/// <summary>
/// Finds the Git LFS pointers that a partly pulled clone can do without: those of other formats and quantisations of
/// its weights, of training state, and of documentation. Any other pointer may stand for a file that a loader reads.
/// </summary>
public static partial class UnneededPointerFinder
{
    /// <summary>Returns the size in bytes that a Git LFS pointer states; null for any other content.</summary>
    public static long? ReadSize(ReadOnlySpan<byte> content) =>
        GitObject.IsLfsPointer(content)
        && SizeRegex().Match(Encoding.ASCII.GetString(content)) is { Success: true } size
            ? long.Parse(size.Value, CultureInfo.InvariantCulture) : null;

    /// <summary>Returns the paths of the unneeded pointers; none if no weights were pulled.</summary>
    /// <param name="pointers">The pointers, with the sizes that they state.</param>
    /// <param name="pulled">The other files.</param>
    public static List<string> Find(
        IEnumerable<(string Path, long Bytes)> pointers, IEnumerable<(string Path, long Bytes)> pulled)
    {
        var weights = pulled.Where(file => ModelFileNames.IsWeightsName(file.Path)).ToList();
        var paths = weights.ConvertAll(file => file.Path);
        if (paths.TrueForAll(ModelFileNames.IsSideFile)) return [];
        var sets = paths.ToLookup(ModelFileNames.GetSetKey);
        var folders = paths.ToLookup(path => path.Split('/')[0]);
        var hasProjector = paths.Exists(GgufQuantisationSelector.IsProjector);
        var hasQuantisation = GgufQuantisationSelector.ListWeights(paths).GroupBy(ModelFileNames.GetSetKey)
            .Any(set => WeightShardFileInventory.FromPaths(set).MissingCount == 0);

        var byNeed = pointers.ToLookup(file => IsUnneeded(file.Path));
        var formats = byNeed[false].Where(file => ModelFileNames.IsWeightsName(file.Path)).ToList();
        if (!DuplicateFormatFinder.AreDuplicates(formats, weights)) formats.Clear();
        return [.. byNeed[true].Concat(formats).Select(file => file.Path)];

        bool IsUnneeded(string path)
        {
            if (ModelFileNames.IsDocumentationName(path) || TrainingStateRegex().IsMatch(path)) return true;
            if (GgufQuantisationSelector.IsProjector(path)) return hasProjector || !hasQuantisation;
            if (ModelFileNames.GetExtension(path) == ".gguf")
                return hasQuantisation && !sets.Contains(ModelFileNames.GetSetKey(path));
            // Such as the tokenizer in original/, which only that folder's weights use.
            return !ModelFileNames.IsWeightsName(path) && !folders.Contains(path.Split('/')[0])
                && ModelFileNames.IsAlternativeFormatFolder(ModelPath.GetFolder(path));
        }
    }

    // Up to 10 TB, so that the sum for a model cannot overflow.
    [GeneratedRegex(@"(?<=^size )[0-9]{1,13}(?=\r?$)", RegexOptions.Multiline)]
    private static partial Regex SizeRegex();

    [GeneratedRegex(
        @"(^|/)(training_args|optimizer|scheduler|scaler|rng_state(_[0-9]+)?)\.(bin|pt|pth)$|" +
        @"tfevents|imatrix(\.dat)?$")]
    private static partial Regex TrainingStateRegex();
}
