using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Add;

/// <summary>
/// Checks that <c>--include</c> and <c>--exclude</c> had the intended effect, because files published by mistake cannot
/// be recalled.
/// </summary>
internal static class FileFilterPatternCheck
{
    /// <summary>Returns a warning for each exclude pattern that matches none of the skipped paths.</summary>
    public static IEnumerable<string> WarnOfUnused(IEnumerable<string> exclude, ImmutableArray<SkippedPath> skipped) =>
        exclude.Where(pattern => !skipped.Select(item => item.Path).Any(new ModelFileFilter([], [pattern]).IsExcluded))
            .Select(pattern => $"warning: --exclude '{pattern}' matches no files");

    /// <summary>Returns a warning for each pattern that matches no files.</summary>
    /// <exception cref="CommandException">An <c>--include</c> pattern matches some, but not all, of the files that are
    /// added anyway, and no others. The user probably expected it to leave out the rest.</exception>
    public static IEnumerable<string> Run(AddModelRequest request, FolderScanResult scan)
    {
        foreach (var warning in WarnOfUnused(request.Options.Exclude, scan.SkippedPaths)) yield return warning;
        foreach (var pattern in request.Options.Include)
        {
            var filter = new ModelFileFilter([pattern], []);
            if (scan.Files.Any(file => file.IsIncluded && filter.IsIncluded(file.Path))
                || scan.NamedLinks.Any(link => filter.IsNamed(link.Path))) continue;
            var count = scan.Files.Count(file => filter.IsIncluded(file.Path));
            if (count == 0) yield return $"warning: --include '{pattern}' matches no files that are skipped by default";
            else if (count < scan.Files.Length) throw new CommandException(
                ErrorCode.IncludeLeavesNothingOut,
                $"--include '{pattern}' has no effect: --include only adds files that are skipped by default; " +
                "remove that option, and use --exclude GLOB to leave files out");
        }
    }
}
