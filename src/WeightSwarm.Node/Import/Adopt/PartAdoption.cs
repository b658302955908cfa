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
/// Shares the slices of a catalogued model that are contained entirely in local files, such as one quantisation of
/// many, or a model without its card.
/// </summary>
internal sealed class PartAdoption(FetchQueue custody, NodeStore store, StateFolder state)
{
    private const int MaxNamed = 3;

    /// <summary>
    /// Hashes the files found at <paramref name="path"/> and shares the slices. The result is durable on return; if
    /// cancelled, nothing is shared.
    /// </summary>
    /// <exception cref="ControlException">There is no complete slice, or a file does not match the
    /// manifest.</exception>
    public async Task<AddOutcome> AdoptAsync(
        Coverage cover, string path, IProgress<WeightProgress> progress, Action<string> phase,
        CancellationToken cancellation)
    {
        var entry = cover.Entry;
        if (cover.Slices().IsEmpty)
            throw new ControlException(
                ControlExit.Incomplete, "less-than-a-slice",
                $"the local files of {entry.Model} do not cover any of its {entry.Slices} parts, so they cannot be " +
                $"shared: `weightswarm restore {ShellText.Word(entry.Model)} {ShellText.Word(path)}` downloads the " +
                $"rest");
        if (store.Models.List().Any(local => !local.InPlace && local.Key.Model == entry.ModelId))
            throw new ControlException(
                ControlExit.Refused, "donated", $"{entry.Model} is already stored in one of this node's donations");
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
                    $"'{cover.Files.Values.First().Place}' does not match the catalogued file of {entry.Model}: " +
                    $"download it again");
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
        return $"{slices.Count} of its {cover.Entry.Slices} parts are shared; missing here: "
            + string.Join(", ", missing.Take(MaxNamed)) + more;
    }
}
