using System.Collections.Immutable;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Import.Add.Hashing;
using WeightSwarm.Node.Import.Add.Scanning;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;

namespace WeightSwarm.Node.Import.Adopt;

/// <summary>
/// Shares those slices of a catalogued model that lie wholly in files which are here: one quantisation out of many, or
/// a model without its card.
/// </summary>
internal sealed class PartAdoption(FetchQueue custody, NodeStore store, StateFolder state)
{
    private const int MaxNamed = 3;

    /// <summary>Reads the files once, and shares the slices; durable when it returns.</summary>
    /// <param name="cover">What is here of it.</param>
    /// <param name="path">Where that was found.</param>
    /// <param name="progress">Of the reading.</param>
    /// <param name="phase">Told what is done now.</param>
    /// <param name="cancellation">Ends it; nothing is shared then.</param>
    /// <exception cref="ControlException">There is no whole slice, or a file is not what it seems.</exception>
    public async Task<AddOutcome> AdoptAsync(
        Coverage cover, string path, IProgress<WeightProgress> progress, Action<string> phase,
        CancellationToken cancellation)
    {
        var entry = cover.Entry;
        if (cover.Slices().IsEmpty)
            throw new ControlException(
                ControlExit.Incomplete, "less-than-a-slice",
                $"what is here of {entry.Model} is less than one of its {entry.Slices} parts, and cannot be shared: "
                    + $"`weightswarm restore {ShellText.Word(entry.Model)} {ShellText.Word(path)}` brings the rest");
        if (store.Models.List().Any(local => !local.InPlace && local.Key.Model == entry.ModelId))
            throw new ControlException(
                ControlExit.Refused, "donated", $"{entry.Model} is kept in a donation of this node already");
        var folder = PlacedFiles.Make(state, cover.Files.ToImmutableSortedDictionary(
            file => file.Key, file => file.Value.Place, StringComparer.Ordinal));
        try
        {
            phase("hashing");
            var right = await HashAsync(cover, folder, progress, cancellation);
            var slices = cover.Slices(right.Select(file => file.Path));
            if (slices.IsEmpty)
                throw new ControlException(
                    ControlExit.VerificationFailed, "differs",
                    $"'{cover.Files.Values.First().Place}' is not the file of {entry.Model} that it seems to be: "
                        + "download it again");
            await custody.AdoptAsync(cover.Content, folder, [.. right.Select(file => file.InPlace)], slices);
            return new AddOutcome(entry, true, [NoteOf(cover, slices)], right.Select(file => file.Path));
        }
        finally
        {
            if (!store.Models.List().Any(local => local.Key.Folder == folder)) PlacedFiles.Remove(state, folder);
        }
    }

    private async Task<ImmutableArray<ScannedFile>> HashAsync(
        Coverage cover, string folder, IProgress<WeightProgress> progress, CancellationToken cancellation)
    {
        var files = cover.Files.Keys.Select(path => Path.Combine(folder, path))
            .Select(path => (Path: path, Stamp: FileStamp.Of(path))).Where(file => file.Stamp is not null)
            .Select(file => new ScannedFile(Path.GetRelativePath(folder, file.Path), file.Path, file.Stamp!.Value));
        var scan = new FolderScanResult(
            ScanOutcome.Complete, "", folder, [.. cover.Content.Metainfo.Files.Join(
                files, file => file.Path, file => file.Path, (_, file) => file)], []);
        FolderAtRest.CheckWriters(scan);
        var torrent = cover.Content.Metainfo.Name;
        var hashed = await new ModelHasher().HashAsync(
            scan, torrent, progress, ingest: store.Ingest, cancellation: cancellation);
        if (hashed.Model is not { } model)
            throw new ControlException(ControlExit.VerificationFailed, "changed", hashed.Reason);
        store.Ingest.Forget(torrent);
        var wanted = cover.Content.Manifest.Files.ToDictionary(file => file.Path, file => file.Sha256);
        var right = model.Manifest.Files.Where(file => file.Sha256 == wanted[file.Path])
            .Select(file => file.Path).ToHashSet();
        return [.. scan.Files.Where(file => right.Contains(file.Path))];
    }

    private static string NoteOf(Coverage cover, SliceSet slices)
    {
        var missing = cover.Content.Manifest.Files.Where(file => file.Bytes > 0 && !cover.Files.ContainsKey(file.Path))
            .Select(file => file.Path).ToList();
        var more = missing.Count > MaxNamed ? $" and {missing.Count - MaxNamed} more" : "";
        return $"{slices.Count} of its {cover.Entry.Slices} parts are shared: it has no "
            + string.Join(", ", missing.Take(MaxNamed)) + more;
    }
}
