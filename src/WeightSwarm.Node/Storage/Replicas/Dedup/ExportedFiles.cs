using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Replicas.Dedup;

/// <summary>Makes read-only exported files writable while a slice in them is fetched or repaired.</summary>
internal sealed class ExportedFiles(IdenticalFiles identical)
{
    /// <summary>Call before the engine is asked for the slice's pieces.</summary>
    public static void Unprotect(LocalReplica replica, int slice)
    {
        foreach (var file in DonatedFile.ListForSlice(replica, slice)) WriteProtection.TryClear(file.Path);
    }

    /// <summary>Call once the slice is held. Protects its files that have a hard link outside the donation.</summary>
    public void Protect(LocalReplica replica, int slice)
    {
        foreach (var file in DonatedFile.ListForSlice(replica, slice))
        {
            if (file.Stat() is not { Links: > 1 and var links }) continue;
            var others = identical.FindHardLinks(file);
            if (links > 1 + others.Count && !others.Append(file).Any(IsBeingFetched)) WriteProtection.TrySet(file.Path);
        }
    }

    private static bool IsBeingFetched(DonatedFile file) =>
        file.Slices.Any(slice => file.Replica[slice] is SliceState.Scanning or SliceState.Fetching);
}
