using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Storage.Replicas.InPlace;

/// <summary>
/// Recognises files whose inode number or timestamp changed but whose contents did not. Some file systems (exFAT, FAT,
/// many network ones) assign new inode numbers on every mount, and some programs touch their files. If a sample piece
/// verifies, the file's new metadata is stored. The regular scrub still reads every byte.
/// </summary>
internal sealed partial class UnchangedContentDetector(
    NodeStore store, Func<IScrubReader> readers, ILogger<UnchangedContentDetector> log)
{
    // Maximum number of randomly chosen files to sample per model, so that a newly attached disk is served quickly.
    private const int MaxSampledFiles = 16;

    /// <summary>
    /// Stores the new inode number and timestamp of each file whose contents are unchanged, and returns the updated
    /// folder record. Other files keep their old values.
    /// </summary>
    public async Task<LocalModelFolder> RecogniseAsync(
        ModelContent content, LocalModelFolder local, CancellationToken stopping)
    {
        var folder = local.Key.Folder;
        var disk = InPlaceModelFiles.GetDisk(folder, local.Files);
        var now = disk.RunOr(
            [],
            () => local.Files.ToDictionary(file => file, file => InPlaceModelFiles.FindRenewedStamp(folder, file)));
        var renewed = local.Files.Where(file => now.GetValueOrDefault(file) is not null).ToArray();
        if (renewed.Length == 0) return local;
        Random.Shared.Shuffle(renewed);
        var sampled = renewed.Take(MaxSampledFiles).Select(file => file.Path).ToHashSet(StringComparer.Ordinal);
        var changed = await Task.Run(
            () => disk.RunOr(
                null, () => FindChanged(content, local, sampled), Disk.SlowSeconds), stopping);
        if (changed is null || changed.Count == renewed.Length) return local;
        var known = local with
        {
            Files = [.. local.Files.Select(file => changed.Contains(file.Path) ? file : now[file] ?? file)],
        };
        store.Models.SaveFiles(local.Key, known.Files);
        LogRecognised(content.Entry.Model, renewed.Length - changed.Count, folder);
        return known;
    }

    private HashSet<string> FindChanged(ModelContent content, LocalModelFolder local, HashSet<string> paths)
    {
        var model = StoredModel.ForUserFiles(local.Key, content);
        var reader = readers();
        return model.Files.All.Where(file => file.Pieces > 0 && paths.Contains(file.Path) && !IsSampleIntact(file))
            .Select(file => file.Path).ToHashSet(StringComparer.Ordinal);

        bool IsSampleIntact(StoredModelFile file) =>
            SliceVerifier.Verify(model, file.FirstPiece + Random.Shared.Next(file.Pieces), reader) is null;
    }

    [LoggerMessage(2023, LogLevel.Information,
        "{Model}: {Files} files in {Folder} have new inode numbers or timestamps but are unchanged; still serving " +
        "them")]
    private partial void LogRecognised(string model, int files, string folder);
}
