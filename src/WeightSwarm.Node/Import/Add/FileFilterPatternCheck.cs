using WeightSwarm.Core.Content.Metadata;
using WeightSwarm.Node.Import.Add.Scanning;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Import.Add;

/// <summary>
/// Checks that <c>--include</c> and <c>--exclude</c> had the intended effect, because files published by mistake cannot
/// be recalled.
/// </summary>
internal static class FileFilterPatternCheck
{
    /// <summary>Returns a warning for each pattern that matches no files.</summary>
    /// <exception cref="ControlException">An include pattern matches only some of the files that are included anyway,
    /// which suggests it was meant to exclude the others.</exception>
    public static IEnumerable<string> Run(AddModelRequest request, FolderScanResult scan)
    {
        foreach (var pattern in request.Exclude)
        {
            var choice = new ModelFileFilter([], [pattern]);
            if (!scan.SkippedPaths.Any(item => choice.IsExcluded(item.Path)))
                yield return $"warning: --exclude '{pattern}' matches no files";
        }
        foreach (var pattern in request.Include)
        {
            var choice = new ModelFileFilter([pattern], []);
            if (scan.Files.Any(file => file.IsIncluded && choice.IsIncluded(file.Path))) continue;
            var count = scan.Files.Count(file => choice.IsIncluded(file.Path));
            if (count == 0) yield return $"warning: --include '{pattern}' matches no files that are skipped by default";
            else if (count < scan.Files.Length) throw new ControlException(
                CommandExitCode.Usage, "include-leaves-nothing-out",
                $"--include '{pattern}' matches only files that are included anyway, and does not exclude the " +
                "others; remove that option, and use --exclude GLOB to leave files out");
        }
    }
}
