using System.Collections.Immutable;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Metadata;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Import.Add.Scanning;

/// <summary>One file that was found.</summary>
/// <param name="Path">Relative to the scanned folder, '/' between segments; passes <see cref="ModelPath"/>.</param>
/// <param name="FullPath">Absolute.</param>
/// <param name="Stamp">What it was when it was found, symbolic links followed.</param>
internal sealed record ScannedFile(string Path, string FullPath, FileStamp Stamp)
{
    /// <summary>It is taken only because the owner includes it by name.</summary>
    public bool IsIncluded { get; init; }

    /// <summary>Size.</summary>
    public long Bytes => Stamp.Bytes;

    /// <summary>What is kept of it when it is seeded where it is.</summary>
    internal FileInPlace InPlace => FileInPlace.Of(Path, Stamp);
}

/// <summary>A file, or a folder with all below it, that is no part of the model.</summary>
/// <param name="Path">Relative to the scanned folder.</param>
/// <param name="Kind">Why.</param>
/// <param name="Content">What was found in it, in words that follow its name; empty where its name was enough.</param>
internal sealed record LeftOut(string Path, LeftOutKind Kind, string Content = "");

/// <summary>How a scan ended.</summary>
internal enum ScanOutcome
{
    /// <summary>Every file is listed.</summary>
    Complete,
    /// <summary>There is nothing at the path.</summary>
    Missing,
    /// <summary>The folder, or something in it, cannot be read.</summary>
    Unreadable,
    /// <summary>There are no files, or no bytes in them.</summary>
    Empty,
    /// <summary>Something in the folder cannot be part of a model: a device, a bad name, a link to nowhere.</summary>
    Unsuitable,
}

/// <summary>What a scan found.</summary>
/// <param name="Outcome">How it ended.</param>
/// <param name="Reason">Names the path, what is wrong with it and the remedy; empty for a complete scan.</param>
/// <param name="Root">Absolute folder that the relative paths start from.</param>
/// <param name="Files">The model's files in torrent order; empty unless complete.</param>
/// <param name="LeftOut">What lies among them and is no part of the model, in torrent order.</param>
internal sealed record FolderScanResult(
    ScanOutcome Outcome, string Reason, string Root, ImmutableArray<ScannedFile> Files, ImmutableArray<LeftOut> LeftOut)
{
    /// <summary>Sum of all files.</summary>
    public long Bytes => Files.Sum(file => file.Bytes);

    /// <summary>
    /// Readable files that were left out, in torrent order. A model that was catalogued with some of them is recognised
    /// by them.
    /// </summary>
    public ImmutableArray<ScannedFile> Spare { get; init; } = [];

    /// <summary>Whether the model has every one of these files, apart from litter and secrets.</summary>
    internal bool HasAll(IEnumerable<string> paths)
    {
        var here = Files.Select(file => file.Path)
            .Concat(LeftOut.Where(item => item.Kind == LeftOutKind.Secret).Select(item => item.Path)).ToHashSet();
        return paths.All(path => here.Contains(path) || FileChoice.IsForeign(path));
    }

    /// <summary>The same folder, of which other files are the model: those of these paths that are there.</summary>
    internal FolderScanResult Of(IReadOnlySet<string> paths)
    {
        var all = Files.Concat(Spare).OrderBy(file => file.Path, Comparer<string>.Create(ModelPath.Compare))
            .ToLookup(file => paths.Contains(file.Path));
        var taken = new HashSet<string>(StringComparer.Ordinal);
        foreach (var path in paths)
        {
            // With all folders that it lies in.
            var end = path.Length;
            while (end > 0 && taken.Add(path[..end])) end = path.LastIndexOf('/', end - 1);
        }
        return this with
        {
            Files = [.. all[true]],
            Spare = [.. all[false]],
            LeftOut = [.. LeftOut.Where(item => !taken.Contains(item.Path))],
        };
    }
}
