using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Storage.Replicas.Dedup;

/// <summary>Makes read-only exported files writable while a slice in them is fetched or repaired.</summary>
internal sealed class ExportedFileWriteProtector(IdenticalFileFinder identical)
{
    /// <summary>Makes a slice's files writable. Call before the engine starts downloading into them.</summary>
    public static void Unprotect(LocalReplica replica, int slice)
    {
        foreach (var file in DeduplicationCandidateFile.ListForSlice(replica, slice))
            file.Folder.Disk.TryRun(() => DiskFiles.TryMakeWritable(file.Path));
    }

    /// <summary>
    /// Makes a slice's exported files (those with a hard link outside the donated folder) read-only. Call once the
    /// slice is stored.
    /// </summary>
    public void Protect(LocalReplica replica, int slice)
    {
        foreach (var file in DeduplicationCandidateFile.ListForSlice(replica, slice))
        {
            if (file.Stat() is not { Links: > 1 and var links }) continue;
            var others = identical.FindHardLinks(file);
            if (links > 1 + others.Count && !others.Append(file).Any(IsBeingFetched))
                file.Folder.Disk.TryRun(() => DiskFiles.TryWriteProtect(file.Path));
        }
    }

    private static bool IsBeingFetched(DeduplicationCandidateFile file) =>
        file.Slices.Any(slice => file.Replica[slice] is SliceState.Scanning or SliceState.Fetching);
}
