using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Export.Restore;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>
/// Restores a model from donated disks, which it only reads. Verified pieces are collected in the same staging folder
/// that the daemon uses, so disks can be attached one after another.
/// </summary>
internal sealed class OfflineDiskRestorer(
    RecoverableModel model, ModelContent content, Action<RestoreProgress> report, Action<string> warn)
{
    public CatalogueEntry Entry => content.Entry;

    /// <summary>Finds a model on the disks by name or info-hash, and loads its metadata.</summary>
    /// <exception cref="CommandException">The model is missing or ambiguous, or its metadata is unusable.</exception>
    public static OfflineDiskRestorer Open(
        string name, IReadOnlyList<string> disks, Action<RestoreProgress> report, Action<string> warn,
        CancellationToken cancellation)
    {
        var model = Choose(name, DonatedDiskModelFinder.FindModels(disks, warn, cancellation), disks);
        var (content, problem) = model.Load();
        return content is not null ? new OfflineDiskRestorer(model, content, report, warn) : throw new CommandException(
            CommandExitCode.Incomplete, "no-metainfo",
            $"{name} is in {model.Folders[0]}, but cannot be verified: {problem}. If another disk has parts of " +
            "this model, add that disk to --from; or run `weightswarm donate --take-over` on a node whose network " +
            "lists the model");
    }

    /// <summary>Restores all selected files to the target folder, or none if any byte range is missing.</summary>
    /// <exception cref="CommandException">A file is in the way, space is short, or verification fails.</exception>
    public async Task<(RestoreOutcome? Outcome, IReadOnlyList<MissingFileRange> Missing)> RestoreAsync(
        string target, ImmutableArray<FileGlob> globs, CancellationToken cancellation)
    {
        var selected = RestoreFileSelection.Create(content, globs);
        CheckOutsideSources(target);
        var intact = await RestoreTargetFolderCheck.FindIntactAsync(selected, target, report, cancellation);
        var needed = selected.Except(intact);
        if (needed.Indexes.Length > 0 || Directory.Exists(RestoreStagingFolder.GetFolder(Entry, target)))
        {
            using var staging = OpenStaging(target);
            CheckSpace(needed, staging, target);
            // The daemon's record of verified pieces would not cover those added here. Without it, the daemon hashes
            // the files.
            staging.ForgetVerified();
            var missing = Assemble(needed, staging, cancellation);
            if (missing.Count > 0) return (null, MissingFileRange.FromPieces(content, missing));
            if (await CreatePipeline(target, cancellation).FindFirstFaultAsync(needed, staging) is { } bad)
                throw new CommandException(
                    CommandExitCode.VerificationFailed, "verification-failed",
                    $"{Entry.Model}: {bad.Detail}, although every piece matched the .torrent; no file was restored, " +
                    $"and the data is kept in {staging.Folder}");
            RestorePipeline.Publish(needed, staging, target);
        }
        return (new RestoreOutcome(
            selected.Indexes.Length, selected.Bytes, 0, intact.Count, [.. needed.Files.Select(file => file.Path)])
        {
            Proof = CheckProof(selected.Files, target, cancellation),
        }, []);
    }

    /// <summary>Checks the files in <paramref name="target"/> against the model's manifest. Changes nothing.</summary>
    public async Task<(ImmutableArray<FileVerificationResult> Files, CommitProofResult? Proof)> VerifyAsync(
        string target, ImmutableArray<FileGlob> globs, CancellationToken cancellation)
    {
        var verdicts = await CreatePipeline(target, cancellation)
            .VerifyAsync(RestoreFileSelection.Create(content, globs));
        var intact = verdicts.Where(v => v.Outcome == FileVerificationStatus.Intact).Select(v => v.File).ToList();
        return (verdicts, intact.Count == 0 ? null : CheckProof(intact, target, cancellation));
    }

    private RestorePipeline CreatePipeline(string target, CancellationToken cancellation) =>
        new(target, new LinuxVolumeInspector(), report, cancellation);

    private static RecoverableModel Choose(
        string name, IReadOnlyList<RecoverableModel> models, IReadOnlyList<string> disks)
    {
        // A complete info-hash is never matched against names, which a disk can forge.
        if (Hash256.TryParseHex(name, out var id)) models = [.. models.Where(m => m.Id == id)];
        var entries = models.SelectMany(m => m.Entries).ToList();
        var found = CommitEntryRanking.SelectBest(
            [.. ModelReferenceResolver.Find(name, entries).DistinctBy(entry => entry.ModelId)]);
        if (found is [var only]) return models.First(m => m.Id == only.ModelId);
        if (found.Length > 1)
            throw CommandException.Usage(
                "ambiguous",
                $"'{name}' is ambiguous and matches " +
                $"{string.Join(", ", ModelReferenceResolver.FormatDistinctNames(found))}; name one of these");
        var unnamed = models.Where(m => m.Entries.Count == 0).ToList();
        return unnamed.Find(m => name.Length >= ModelReferenceResolver.MinPrefixLength
            && m.Id.ToString().StartsWith(name, StringComparison.OrdinalIgnoreCase)) ?? throw new CommandException(
            CommandExitCode.NotFound, "no-such-model",
            $"no model named '{name}' was found" +
            (unnamed.Count == 0 ? "" : $", but it may be among the {unnamed.Count} whose names are not on the disks") +
            $"; {NameSuggestions.FormatQuestion(ModelReferenceResolver.Suggest(name, entries))}" +
            $"`weightswarm ls --from {string.Join(' ', disks.Select(ShellQuoting.Quote))}` lists what the disks hold");
    }

    private void CheckOutsideSources(string target)
    {
        var resolved = SymlinkPathResolver.Resolve(target);
        if (model.Folders.FirstOrDefault(folder => DonationPaths.IsWithin(resolved, folder)) is { } source)
            throw CommandException.Usage(
                "bad-path",
                $"{target} is inside {source}, which is a source for this restore; restore into another folder");
    }

    private RestoreStagingFolder OpenStaging(string target)
    {
        var existing = SymlinkPathResolver.FindNearestExisting(target);
        return Posix.GetWriteError(existing) is { } reason
            ? throw CommandException.NotWritable($"{existing} is not writable ({reason}); restore into another folder")
            : RestoreStagingFolder.Open(Entry, target);
    }

    private void CheckSpace(RestoreFileSelection needed, RestoreStagingFolder staging, string target)
    {
        var (bytes, free) = (needed.Bytes - staging.GetAllocatedBytes(), Posix.GetSpace(staging.Folder).Free);
        if (bytes > free)
            throw new CommandException(
                CommandExitCode.NoSpace, "no-space",
                $"{Entry.Model} needs {ByteSize.Format(bytes)}, and {target} has {ByteSize.Format(free)} free; " +
                "restore onto another volume, or choose fewer files with --files");
    }

    /// <summary>Copies each needed piece not yet in the staging folder; returns those that no disk has.</summary>
    private List<int> Assemble(
        RestoreFileSelection needed, RestoreStagingFolder staging, CancellationToken cancellation)
    {
        var (metainfo, done, total) = (content.Metainfo, 0L, needed.Bytes);
        using var reader = OpenDisks();
        using var staged = new FolderPieceReader(metainfo, staging.Files, metainfo.Pieces);
        List<int> missing = [];
        foreach (var file in needed.Indexes.Select(index => metainfo.Files[index]))
        {
            var path = Path.Combine(staging.Files, metainfo.Name, file.Path);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            using var output = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
            if (RandomAccess.GetLength(output) > file.Bytes) RandomAccess.SetLength(output, file.Bytes);
            foreach (var piece in Enumerable.Range(file.FirstPiece, file.Pieces))
            {
                cancellation.ThrowIfCancellationRequested();
                done += metainfo.GetPieceBytes(piece);
                report(new RestoreProgress("reading", done, total, 0, 0, file.Path));
                if (reader.IsIntactIn(staged, piece)) continue;
                var bytes = ReadFromDisks(reader, piece);
                if (bytes.IsEmpty) missing.Add(piece);
                else RandomAccess.Write(output, bytes, (piece - file.FirstPiece) * metainfo.PieceLength);
            }
        }
        foreach (var warning in reader.Warnings) warn(warning);
        return missing;
    }

    // Under sudo, the target is written with the caller's rights, but the disks belong to the service.
    private MultiDiskPieceReader OpenDisks()
    {
        using (UnixUserImpersonation.ReadAsRoot()) return new MultiDiskPieceReader(content.Metainfo, model);
    }

    private static ReadOnlySpan<byte> ReadFromDisks(MultiDiskPieceReader reader, int piece)
    {
        using (UnixUserImpersonation.ReadAsRoot()) return reader.Read(piece);
    }

    private CommitProofResult? CheckProof(
        IEnumerable<ManifestFile> files, string target, CancellationToken cancellation)
    {
        if (Entry.ProofHash is null) return null;
        byte[]? bytes;
        using (UnixUserImpersonation.ReadAsRoot()) bytes = model.ReadProof(Entry);
        return bytes is null
            ? CommitProofResult.CreateUnavailable(
                "these disks lack the proof that the model's files match its Git commit")
            : CommitProofProvider.CheckFiles(bytes, content, files, target, cancellation);
    }
}
