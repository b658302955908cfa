using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Replicas.Inventory;

/// <summary>The part of a slice that is in one file: an absolute path and a byte range in that file.</summary>
internal readonly record struct SliceFileRange(int Slice, string Path, long Start, long End);

/// <summary>Finds out what a model folder contains from file metadata and holes, without hashing anything.</summary>
internal static class ModelFolderInspector
{
    /// <summary>Returns a value that changes when any of the model's files appears, disappears or changes.</summary>
    /// <exception cref="IOException">The metadata cannot be read.</exception>
    public static long GetFingerprint(StoredModel model)
    {
        var mixed = 0UL;
        foreach (var file in model.Files.All.Where(file => file.Pieces > 0))
        {
            var stamp = DiskFiles.ReadStamp(Path.Combine(model.Root, file.Path)) ?? default;
            foreach (var value in (ReadOnlySpan<long>)[stamp.Bytes, stamp.ModifiedNs, stamp.ChangedNs])
                mixed = SplitMix64.Mix(mixed + (ulong)value + 1);
        }
        return (long)mixed;
    }

    public static IEnumerable<SliceFileRange> ListRanges(StoredModel model, int slice)
    {
        var (first, count) = model.Content.Entry.GetPieceRange(slice);
        return model.Files.GetFiles(first, count).Select(file => GetRange(model, file, slice));
    }

    /// <summary>
    /// Returns those of <paramref name="slices"/> that have any data on disk. Data in a hard-linked file may belong to
    /// another model, so such a file is ignored except for the slices in <paramref name="includeLinked"/>.
    /// </summary>
    /// <exception cref="IOException">A file cannot be opened.</exception>
    /// <exception cref="UnauthorizedAccessException">Read access is denied.</exception>
    public static SliceSet FindSlicesWithData(StoredModel model, SliceSet slices, SliceSet includeLinked)
    {
        var (entry, found) = (model.Content.Entry, new HashSet<int>());
        foreach (var file in model.Files.All.Where(file => file.Pieces > 0))
        {
            var open = entry.GetSlices(file.FirstPiece, file.Pieces)
                .Where(slice => slices.Contains(slice) && !found.Contains(slice)).ToList();
            var path = Path.Combine(model.Root, file.Path);
            if (open.Count == 0 || DiskFiles.Stat(path, model.InPlace, out _) is not { Kind: FileKind.File })
                continue;
            if (DiskFiles.ReadMetadata(path) is { Links: > 1 }) open.RemoveAll(slice => !includeLinked.Contains(slice));
            using var handle = DiskFiles.Open(path);
            found.UnionWith(open.Select(slice => GetRange(model, file, slice))
                .Where(range => SparseFiles.FindData(handle, range.Start) < range.End).Select(range => range.Slice));
        }
        return SliceSet.Create(found);
    }

    /// <summary>Returns how many of a slice's bytes are allocated on disk, as opposed to sparse holes.</summary>
    /// <exception cref="IOException">A file cannot be opened.</exception>
    /// <exception cref="UnauthorizedAccessException">Read access is denied.</exception>
    public static long CountDataBytes(StoredModel model, int slice)
    {
        var total = 0L;
        foreach (var range in ListRanges(model, slice).Where(range => DiskFiles.FileExists(range.Path)))
        {
            using var handle = DiskFiles.Open(range.Path);
            for (var at = SparseFiles.FindData(handle, range.Start); at < range.End;)
            {
                var end = Math.Min(range.End, SparseFiles.FindHole(handle, at));
                if (end <= at) break;
                total += end - at;
                at = SparseFiles.FindData(handle, end);
            }
        }
        return total;
    }

    private static SliceFileRange GetRange(StoredModel model, StoredModelFile file, int slice)
    {
        var (first, count) = model.Content.Entry.GetPieceRange(slice);
        return new SliceFileRange(
            slice, Path.Combine(model.Root, file.Path), model.Files.GetOffset(file, first),
            model.Files.GetOffset(file, first + count));
    }
}
