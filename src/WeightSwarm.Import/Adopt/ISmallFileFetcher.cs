using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;

namespace WeightSwarm.Import.Adopt;

/// <summary>Fetches the files that a cache lacks. The restore code, in a higher project, implements it.</summary>
public interface ISmallFileFetcher
{
    /// <summary>
    /// Writes those of a model's files to a folder that a node or, if allowed, the origin can supply now. Each is
    /// verified, and an intact file that is already there is kept. Returns why others are missing, or an empty string.
    /// </summary>
    Task<string> FetchAsync(
        ModelContent content, ImmutableArray<ManifestFile> files, string folder, bool mayUseOrigin,
        CancellationToken cancellation);
}
