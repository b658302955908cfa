using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Storage.Replicas.InPlace;

/// <summary>
/// Some file systems (exFAT, FAT, many of networks) invent new inode numbers at every mount, and some programs touch
/// their files. One of which nothing but that differs is looked into: where a piece of it is right, it is the file that
/// it was, and its new stamp is kept. Every byte of it is read again in its turn, as always.
/// </summary>
internal sealed partial class FileRecogniser(
    NodeStore store, Func<IScrubReader> readers, Clock clock, ILogger<FileRecogniser> log)
{
    // So many files of a model are looked into, drawn by lot: a disk that was plugged in is served at once.
    private const int MaxRead = 16;

    /// <summary>The model with the stamps that its files have now; those that are other files keep their
    /// old ones.</summary>
    public async Task<LocalModel> RecogniseAsync(
        ModelContent content, LocalModel local, CancellationToken stopping)
    {
        var folder = local.Key.Folder;
        var now = local.Files.ToImmutableDictionary(file => file, file => InPlaceFolder.Renewed(folder, file));
        var renewed = local.Files.Where(file => now[file] is not null).ToArray();
        if (renewed.Length == 0) return local;
        Random.Shared.Shuffle(renewed);
        var read = renewed.Take(MaxRead).Select(file => file.Path).ToHashSet(StringComparer.Ordinal);
        var others = await Task.Run(() => OthersAmong(content, local, read), stopping);
        if (others.Count == renewed.Length) return local;
        var known = local with
        {
            Files = [.. local.Files.Select(file => others.Contains(file.Path) ? file : now[file] ?? file)],
        };
        store.Models.SaveFiles(local.Key, known.Files);
        LogRecognised(content.Entry.Model, renewed.Length - others.Count, folder);
        return known;
    }

    private HashSet<string> OthersAmong(ModelContent content, LocalModel local, HashSet<string> paths)
    {
        var model = new HeldModel(
            local.Key, content, Donation: null, DiskFiles.Whole(content.Metainfo), local.Key.Folder, local.Verified,
            SliceSet.Empty, SliceSet.Empty);
        var reader = readers();
        return model.Files.All.Where(file => file.Pieces > 0 && paths.Contains(file.Path) && !IsRight(file))
            .Select(file => file.Path).ToHashSet(StringComparer.Ordinal);

        bool IsRight(DiskFile file)
        {
            var piece = file.FirstPiece + Random.Shared.Next(file.Pieces);
            var reading = new SliceReading(model, content.Entry.SliceOf(piece), piece, reader, clock.Now.UnixMs);
            return reading.Next().Bad is null;
        }
    }

    [LoggerMessage(2023, LogLevel.Information,
        "{Model}: {Files} files in {Folder} have new numbers or times and are the same: served on")]
    private partial void LogRecognised(string model, int files, string folder);
}
