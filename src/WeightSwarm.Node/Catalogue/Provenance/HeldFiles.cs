using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>Tells where the files of a model lie that this node has whole.</summary>
internal static class HeldFiles
{
    /// <summary>For each file its path on this disk; null where it is not here, or only in parts.</summary>
    public static Func<ManifestFile, string?> Of(IHeldModels held, Hash256 model)
    {
        var paths = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var here in held.Held().Where(one => one.Key.Model == model))
        {
            bool IsHeld(int piece) => here.Held.Contains(here.Content.Entry.SliceOf(piece));
            foreach (var file in here.Files.All)
                if (Enumerable.Range(file.FirstPiece, file.Pieces).All(IsHeld))
                    paths[file.Path] = Path.Combine(here.Root, file.Path);
        }
        return file => paths.GetValueOrDefault(file.Path);
    }
}
