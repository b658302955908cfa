using WeightSwarm.Core.Content.Metadata;
using WeightSwarm.Node.Import.Add.Scanning;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Import.Add;

/// <summary>
/// Looks whether <c>--include</c> and <c>--exclude</c> did what they were given for: what is published by a
/// misunderstanding cannot be called back.
/// </summary>
internal static class PatternCheck
{
    /// <summary>A warning for each pattern that names nothing.</summary>
    /// <exception cref="ControlException">
    /// A pattern to include names some of the files that are taken anyway, as if it were to leave out the others.
    /// </exception>
    public static IEnumerable<string> Run(AddOrder order, FolderScanResult scan)
    {
        foreach (var pattern in order.Exclude)
        {
            var choice = new FileChoice([], [pattern]);
            if (!scan.LeftOut.Any(item => choice.IsExcluded(item.Path)))
                yield return $"warning: --exclude '{pattern}' names nothing here";
        }
        foreach (var pattern in order.Include)
        {
            var choice = new FileChoice([pattern], []);
            if (scan.Files.Any(file => file.IsIncluded && choice.IsIncluded(file.Path))) continue;
            var count = scan.Files.Count(file => choice.IsIncluded(file.Path));
            if (count == 0) yield return $"warning: --include '{pattern}' names nothing that is left out";
            else if (count < scan.Files.Length) throw new ControlException(
                ControlExit.Usage, "include-leaves-nothing-out",
                $"--include '{pattern}' names only files that are taken anyway, and leaves no other out; "
                    + "leave that option away, and name what is to be left out with --exclude GLOB");
        }
    }
}
