using System.Collections.Concurrent;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Upgrades;

/// <summary>
/// Reports models from which a version before 0.3 omitted files because of their names. The evidence is the owner's
/// folder that the model is served from, or else its commit proof. Each entry is examined once after a start, in the
/// background, so that sleeping disks stay asleep and a hung one delays no other check.
/// </summary>
internal sealed class OmittedFileDiagnostics(NodeStore store) : IDiagnosticSource
{
    private const int MaxReported = 20;

    private static readonly TimeSpan _maxWait = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<Hash256, Omission?> _examined = new();

    /// <summary>The omitted paths, and the arguments of the <c>add</c> that completes the model.</summary>
    /// <remarks><c>Commit</c> is NAME@COMMIT if the files come from a hub, and null for a folder.</remarks>
    private sealed record Omission(IReadOnlyList<string> Paths, string Arguments, bool IsOnlyJunk, string? Commit);

    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot)
    {
        var all = (snapshot?.Reach?.View.Models.Select(model => model.Entry) ?? []).Where(entry => entry.Active);
        var older = all.Where(entry => !entry.KeepsHiddenFiles).ToList();
        if (older.Count == 0) return [];
        var newer = all.Where(entry => entry.KeepsHiddenFiles).ToLookup(entry => entry.Model);
        if (newer.Count > 0) older.RemoveAll(entry => newer[entry.Model].Any(other => Completes(other, entry)));
        if (older.FindAll(entry => _examined.TryAdd(entry.ModelId, null)) is [_, ..] pending)
        {
            var examination = Task.Factory.StartNew(
                () => ExamineAll(pending), default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            if (Task.WaitAny([examination], _maxWait) == 0) examination.GetAwaiter().GetResult();
        }
        return older.Where(entry => _examined[entry.ModelId] is not null)
            .OrderBy(entry => _examined[entry.ModelId]!.IsOnlyJunk).Take(MaxReported)
            .Select(entry => Describe(entry, _examined[entry.ModelId]!));
    }

    private static Diagnostic Describe(CatalogueEntry entry, Omission omission)
    {
        // The names in a proof are another member's text, and backticks would mark a command.
        var paths = SentenceFormatter.JoinFirst([.. omission.Paths.Select(path => $"'{PlainText.Sanitise(path)}'")]);
        return new Diagnostic(
            DiagnosticKinds.FilesOmitted, entry.ShortName,
            $"{entry.Model} was catalogued without {paths}{(omission.IsOnlyJunk ? ", which it does not need" : "")}",
            SuggestAdd(entry, omission));
    }

    private static RemedyList SuggestAdd(CatalogueEntry entry, Omission omission)
    {
        var text = $"The founder or a curator completes it with `weightswarm add {omission.Arguments}`";
        if (omission.Commit is null) return text;
        return RemedyAction.Add(omission.Commit, $"Complete {entry.Model}")
            .Suggest(_ => text, "Unless you are the founder or a curator, this only proposes it");
    }

    private static bool Completes(CatalogueEntry other, CatalogueEntry entry) =>
        other.Files > entry.Files && other.Bytes >= entry.Bytes
        && (other.ProofHash is not null || entry.ProofHash is null)
        && GitCommitProofVerifier.GetCommitId(other.Revision) == GitCommitProofVerifier.GetCommitId(entry.Revision);

    private void ExamineAll(List<CatalogueEntry> entries)
    {
        var folders = store.Models.List().Where(local => local.InPlace).ToLookup(local => local.Key.Model);
        foreach (var entry in entries)
            _examined[entry.ModelId] =
                Examine(store.Content, entry, folders[entry.ModelId].FirstOrDefault()?.Key.Folder);
    }

    private static Omission? Examine(ContentAddressedStore content, CatalogueEntry entry, string? folder)
    {
        if ((entry.ProofHash is null && folder is null) || content.Read(entry.ManifestHash).Bytes is not { } bytes
            || Manifest.Parse(bytes).Manifest is not { } manifest) return null;
        var paths = manifest.Files.Select(file => file.Path).ToList();
        if (entry.ProofHash is { } hash && folder is null && content.Read(hash).Bytes is { } objects
            && CommitProofProvider.Check(objects, entry.Revision, manifest).Proof is var (proof, chain))
        {
            // A proof does not list what is inside a folder from which every file was omitted.
            var others = new CommitFileListing(chain.Commit.Tree, proof.Trees).ListOthers(paths);
            var isWhole = entry.Completeness == ModelFileSetCompleteness.Commit;
            return Create(
                // A selection concerns only the subfolders that it has files from.
                others.Where(path => isWhole
                    || (ModelFileFilter.WasSkippedByName(path) && (entry.Revision == chain.Id || path.Contains('/')))),
                ShellQuoting.Quote($"{entry.Model}@{chain.Id}"), $"{entry.Model}@{chain.Id}");
        }
        // A single file may have been added from a folder of unrelated ones.
        if (folder is null || !FolderLister.ListTree(folder).Except(paths).All(ModelFileFilter.WasSkippedByName))
            return null;
        try
        {
            var scan = ModelFolderScanner.Run(folder, PublisherFiles.Read(folder).ApplyTo(ModelFileFilter.Default));
            return Create(
                scan.Files.Select(file => file.Path).Except(paths),
                $"{ShellQuoting.Quote(folder)} --name {ShellQuoting.Quote(entry.Model)} " +
                $"--revision {ShellQuoting.Quote(entry.Revision)}");
        }
        catch (CommandException)
        {
            // The folder cannot be added again as it is.
            return null;
        }
    }

    private static Omission? Create(IEnumerable<string> paths, string arguments, string? commit = null) =>
        paths.Where(path => ModelPath.Validate(path) is null).ToList() is not [_, ..] valid ? null : new Omission(
            valid, arguments, valid.All(path => ModelFileFilter.Default.GetSkipReason(path) == FileSkipReason.Junk),
            commit);
}
