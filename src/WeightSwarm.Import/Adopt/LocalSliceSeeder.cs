using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Adopt;

/// <summary>
/// Shares part of a catalogued model: the model slices that lie entirely within local files. For example, the user may
/// have only one of the model's quantisations, or lack its model card.
/// </summary>
public sealed class LocalSliceSeeder(
    ReplicaWorkQueue replicas, NodeStore store, LinkFolderSharer links, FilePublishPermissionCheck permissions)
{
    /// <summary>
    /// Hashes the local files and shares the model slices that they contain. The result is on disk on return; if
    /// cancelled, nothing is shared. <paramref name="path"/> is used only in error messages.
    /// </summary>
    /// <exception cref="CommandException">There is no complete slice, a file does not match the manifest, or the
    /// caller may not publish it.</exception>
    internal async Task<AddModelResult> AdoptAsync(
        LocallyAvailableModelFiles coverage, string path, UnixUser caller, AddModelProgress progress,
        CancellationToken cancellation)
    {
        var entry = coverage.Entry;
        if (coverage.GetSlices().IsEmpty)
            throw new CommandException(
                ErrorCode.LessThanASlice,
                $"none of the {entry.Slices} parts of {entry.Model} is complete in the local files: " +
                $"`weightswarm restore {ShellQuoting.Quote(entry.Model)} {ShellQuoting.Quote(path)}` " +
                "downloads the rest");
        if (store.Models.List().Any(local => !local.InPlace && local.Key.Model == entry.ModelId))
            throw new CommandException(ErrorCode.Donated, $"{entry.Model} is already stored in a local donated folder");
        var files = coverage.Files.ToImmutableSortedDictionary(
            file => file.Key, file => file.Value.FullPath, StringComparer.Ordinal);
        return await links.RunAsync(files, async folder =>
        {
            progress.Start(AddPhase.Hashing);
            var verified = await HashAsync(coverage, folder, caller, progress, cancellation);
            var slices = coverage.GetSlices(verified.Select(file => file.Path));
            if (slices.IsEmpty)
                throw new CommandException(
                    ErrorCode.Differs,
                    $"'{coverage.Files.Values.First().FullPath}' does not match the catalogued file of " +
                    $"{entry.Model}: download it again");
            await replicas.AdoptAsync(coverage.Content, folder, [.. verified.Select(file => file.Fingerprint)], slices);
            return new AddModelResult(
                entry.FirstCommit, true, [FormatNote(coverage, slices)], verified.Select(file => file.Path));
        });
    }

    private async Task<ImmutableArray<ScannedFile>> HashAsync(
        LocallyAvailableModelFiles coverage, string folder, UnixUser caller, IProgress<FileHashProgress> progress,
        CancellationToken cancellation)
    {
        var files = coverage.Files.Keys.Select(path => Path.Combine(folder, path))
            .Select(path => (Path: path, Stamp: FileChangeStamp.Read(path))).Where(file => file.Stamp is not null)
            .Select(file => new ScannedFile(Path.GetRelativePath(folder, file.Path), file.Path, file.Stamp!.Value));
        var scan = new FolderScanResult(
            folder, [.. coverage.Content.Metainfo.Files.Join(
                files, file => file.Path, file => file.Path, (_, file) => file)], []);
        permissions.Check(scan, caller);
        WriteInProgressCheck.CheckWriters(scan);
        var torrent = coverage.Content.Metainfo.Name;
        HashedModel model;
        try
        {
            model = await new ModelHasher().HashAsync(
                scan, torrent, progress, hashCache: store.ImportHashes, cancellation: cancellation);
        }
        catch (CommandException e)
        {
            throw new CommandException(ErrorCode.Changed, e.Message);
        }
        store.ImportHashes.Delete(torrent);
        var wanted = coverage.Content.Manifest.Files.ToDictionary(file => file.Path, file => file.Sha256);
        var verified = model.Manifest.Files.Where(file => file.Sha256 == wanted[file.Path])
            .Select(file => file.Path).ToHashSet();
        return [.. scan.Files.Where(file => verified.Contains(file.Path))];
    }

    private static string FormatNote(LocallyAvailableModelFiles coverage, SliceSet slices)
    {
        var missing = coverage.Content.Manifest.Files.Where(
            file => file.Bytes > 0 && !coverage.Files.ContainsKey(file.Path))
            .Select(file => file.Path).ToList();
        return $"this node shares {slices.Count} of the model's {coverage.Entry.Slices} parts; it lacks these files: "
            + SentenceFormatter.JoinFirst(missing);
    }
}
