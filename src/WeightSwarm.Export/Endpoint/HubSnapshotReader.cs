using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Export.Endpoint;

/// <summary>Lists a revision as the endpoint serves it, so that an export matches a download.</summary>
public static class HubSnapshotReader
{
    /// <summary>Returns the snapshot without its references. It has no files if their list is unavailable.</summary>
    public static async Task<V1.HubSnapshotInfo> ReadAsync(
        ServedModelLibrary library, ModelRevision revision, CancellationToken cancellation)
    {
        try
        {
            var served = await library.OpenAsync(revision, cancellation);
            var files = served.Files.Values.ToList();
            // A whole commit lacks only junk and secrets, which no loader needs.
            var isWhole = !served.IsPartial || files.Exists(file =>
                file.Commit.Id == revision.Commit && file.Commit.Completeness == ModelFileSetCompleteness.Commit);
            return new()
            {
                Commit = revision.Commit,
                Files = { files.Select(Describe) },
                Complete = isWhole && !files.Exists(file => file.Expected is { Fault.Length: > 0 }),
            };
        }
        catch (ModelEndpointException)
        {
            return new() { Commit = revision.Commit };
        }
    }

    private static V1.HubSnapshotFileInfo Describe(ServedModelFile file) => new()
    {
        Path = file.File.Path,
        Bytes = (ulong)file.File.Bytes,
        Sha256 = file.File.Sha256.ToString(),
        Blob = file.Tag,
        GitId = file.GitId,
    };
}
