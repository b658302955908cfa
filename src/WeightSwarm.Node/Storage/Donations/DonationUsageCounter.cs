using System.Collections.Concurrent;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>The recorded layout and slices of a loaded model's folder.</summary>
/// <param name="Root">The absolute path that the files' paths are relative to.</param>
/// <param name="Files">The files on disk.</param>
/// <param name="PiecesPerSlice">The slice size.</param>
/// <param name="Stored">The complete slices, including the trash.</param>
/// <param name="Uncertain">The slices that may have any amount of data there, such as unfinished fetches.</param>
/// <param name="Changes">A number that changes when the daemon deletes, moves or links files there.</param>
internal sealed record RecordedFolder(
    string Root, ModelDiskLayout Files, int PiecesPerSlice, SliceSet Stored, SliceSet Uncertain, int Changes)
{
    /// <summary>Whether the uncertain slices only wait to be read, so that their size cannot change.</summary>
    public bool IsOnlyRead { get; init; }
}

/// <summary>
/// Adds up a donated folder's usage. Weights count by their recorded slices, because on ZFS and network shares a
/// file's block count falls late or never. Everything else counts by its blocks, and hard links count once. A model's
/// folder is read again only if its records have changed. Thread-safe.
/// </summary>
internal sealed class DonationUsageCounter(Func<LocalModelKey, RecordedFolder?> findRecorded)
{
    private const long BlockBytes = 4096;

    private readonly ConcurrentDictionary<string, (RecordedFolder Recorded, Usage Usage)> _known = new();

    /// <summary>A file that has other hard links, or may get some.</summary>
    private readonly record struct LinkableFile(
        (ulong Device, ulong Inode) Id, bool IsLinked, long Bytes, long BytesIfShared);

    private sealed record Usage(long OtherBytes, LinkableFile[] Files);

    /// <summary>Makes the next count read every folder.</summary>
    public void ForgetAll() => _known.Clear();

    /// <summary>Makes the next count read the model folder that contains a path.</summary>
    public void Forget(string path)
    {
        for (var at = path; at is not null; at = Path.GetDirectoryName(at)) _known.TryRemove(at, out _);
    }

    /// <summary>Returns the bytes used. Files deleted during the count are skipped.</summary>
    /// <exception cref="IOException">The disk failed or does not respond.</exception>
    public long Count(string donation, CancellationToken cancellation)
    {
        var (disk, models) = (Disk.Of(donation), DonationStructure.GetModelsFolder(donation));
        string[] others =
        [
            DonationMarkerFile.GetPath(donation), DonationStructure.GetReadmePath(donation),
            DonationStructure.GetCataloguePath(donation), DonationStructure.GetTrashFolder(donation),
            DonationStructure.GetQuarantineFolder(donation),
        ];
        List<Usage> all =
        [
            new(disk.Run(() => DiskFiles.ReadMetadata(models))?.AllocatedBytes ?? 0, []),
            Measure(disk, others, recorded: null, cancellation),
        ];
        var entries = disk.Run(() => ListEntries(models), Disk.SlowSeconds);
        foreach (var gone in _known.Keys.Except(entries)) _known.TryRemove(gone, out _);
        all.AddRange(entries.Select(path => GetUsage(disk, path, cancellation)));

        // A file that was read earlier may have been linked since.
        var files = all.SelectMany(usage => usage.Files).ToList();
        var linked = files.Where(file => file.IsLinked).Select(file => file.Id).ToHashSet();
        return all.Sum(usage => usage.OtherBytes)
            + files.Where(file => !linked.Contains(file.Id)).Sum(file => file.Bytes)
            + files.Where(file => linked.Contains(file.Id)).GroupBy(file => file.Id)
                .Sum(links => links.Count() > 1 ? links.Max(file => file.BytesIfShared) : links.First().Bytes);
    }

    private Usage GetUsage(Disk disk, string path, CancellationToken cancellation)
    {
        var recorded = Hash256.TryParseHex(Path.GetFileName(path), out var model)
            ? findRecorded(new LocalModelKey(model, path)) : null;
        if (_known.TryGetValue(path, out var known) && known.Recorded == recorded) return known.Usage;
        var usage = Measure(disk, [path], recorded, cancellation);
        if (recorded is { Uncertain.IsEmpty: true } or { IsOnlyRead: true }) _known[path] = (recorded, usage);
        else _known.TryRemove(path, out _);
        return usage;
    }

    private static Usage Measure(Disk disk, string[] roots, RecordedFolder? recorded, CancellationToken cancellation)
    {
        var weights = recorded?.Files.All.ToDictionary(file => Path.Combine(recorded.Root, file.Path));
        var (folders, files, otherBytes) = (new Stack<string>(), new List<LinkableFile>(), 0L);
        disk.Run(() => Add(roots));
        while (folders.TryPop(out var folder))
        {
            cancellation.ThrowIfCancellationRequested();
            disk.Run(() => Add(ListEntries(folder)), Disk.SlowSeconds);
        }
        return new Usage(otherBytes, [.. files]);

        void Add(string[] paths)
        {
            foreach (var path in paths)
            {
                if (DiskFiles.ReadMetadata(path) is not { } entry) continue;
                if (entry.Kind == FileKind.Folder) folders.Push(path);
                var (id, isLinked, blocks) = ((entry.Device, entry.Inode), entry.Links > 1, entry.AllocatedBytes);
                // Models share only complete files, and punch no holes in them.
                if (entry.Kind == FileKind.File && weights?.GetValueOrDefault(path) is { } file)
                    files.Add(new(id, isLinked, GetBytes(recorded!, file, blocks), RoundUp(file.Bytes)));
                else if (entry.Kind == FileKind.File && isLinked) files.Add(new(id, isLinked, blocks, blocks));
                else otherBytes += blocks;
            }
        }
    }

    private static long GetBytes(RecordedFolder folder, StoredModelFile file, long allocatedBytes)
    {
        var (stored, uncertain, size) = (0L, 0L, folder.PiecesPerSlice);
        for (var slice = file.FirstPiece / size; slice * size < file.FirstPiece + file.Pieces; slice++)
        {
            var bytes = folder.Files.GetOffset(file, (slice + 1) * size) - folder.Files.GetOffset(file, slice * size);
            if (folder.Stored.Contains(slice)) stored += bytes;
            else if (folder.Uncertain.Contains(slice)) uncertain += bytes;
        }
        // Per-slice files are deleted whole, and their volumes have large clusters.
        var most = folder.Files.SlicePieces > 0 ? long.MaxValue : RoundUp(stored + uncertain);
        return Math.Clamp(allocatedBytes, RoundUp(stored), most);
    }

    private static long RoundUp(long bytes) => (bytes + BlockBytes - 1) / BlockBytes * BlockBytes;

    private static string[] ListEntries(string folder)
    {
        try
        {
            return DiskFiles.ListEntries(folder);
        }
        catch (DirectoryNotFoundException)
        {
            return [];
        }
    }
}
