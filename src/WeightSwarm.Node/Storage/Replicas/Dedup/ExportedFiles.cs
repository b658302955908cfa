using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Replicas.Dedup;

/// <summary>Makes read-only exported files writable while a slice in them is fetched or repaired.</summary>
internal sealed class ExportedFiles(IdenticalFiles identical)
{
    /// <summary>Call before the engine is asked for the slice's pieces.</summary>
    public static void Unprotect(ModelCustody custody, int slice)
    {
        foreach (var file in DonatedFile.OfSlice(custody, slice)) WriteProtection.TryLift(file.Path);
    }

    /// <summary>Call once the slice is held. Protects its files that have a hard link outside the donation.</summary>
    public void Protect(ModelCustody custody, int slice)
    {
        foreach (var file in DonatedFile.OfSlice(custody, slice))
        {
            if (file.Look() is not { Links: > 1 and var links }) continue;
            var others = identical.OtherNamesOf(file);
            if (links > 1 + others.Count && !others.Append(file).Any(IsBeingFetched)) WriteProtection.TrySet(file.Path);
        }
    }

    private static bool IsBeingFetched(DonatedFile file) =>
        file.Slices.Any(slice => file.Custody[slice] is SliceState.Reading or SliceState.Fetching);
}
