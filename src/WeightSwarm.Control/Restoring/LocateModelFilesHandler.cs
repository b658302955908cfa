using WeightSwarm.Control.Lookup;
using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Server;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Export.Endpoint;
using WeightSwarm.Export.Restore;
using WeightSwarm.Export.ToolCaches;
using WeightSwarm.Import.Adopt;
using WeightSwarm.Import.Follow;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using ManifestFile = WeightSwarm.Core.Content.Models.ManifestFile;

namespace WeightSwarm.Control.Restoring;

/// <summary>Locates a model's files on disk, so that <c>export</c> can link them for other programs.</summary>
internal sealed class LocateModelFilesHandler(
    ModelLookup lookup, ModelFileLookup fileLookup, IReadOnlyReplicaTable table, ServedModelLibrary library,
    IStoredModelSource models, ContentAddressedStore store, StateFolder state, CommitProofProvider proofs,
    ChosenHubs hubs) : IControlHandler
{
    public IEnumerable<Rpc> Rpcs => [new("Locate", LocateAsync)];

    public async Task<LocateReply> LocateAsync(LocateRequest request, CancellationToken cancellation)
    {
        List<string> warnings = [];
        var name = await FindAsync(request, warnings.Add, cancellation);
        var (commit, globs) = (name.Commit!, name.Files);
        var reply = new LocateReply { Model = await lookup.DescribeAsync(commit, cancellation) };
        reply.Model.Warnings.Add(warnings);
        // Programs will ask their cache for the commit that the user named.
        (reply.Model.Name, reply.Commit) = (name.Revision!.Name, name.Revision.BaseCommit);
        var main = ServedModelLibrary.Resolve(
            await library.GetCatalogueAsync(cancellation),
            DatasetName.ToRepository(reply.Model.Name, commit.Entry.Source));
        reply.Newest = main.Revisions.IsEmpty ? !name.Revision.IsOffMain : main.Revision?.Commit == reply.Commit;
        reply.Refs.AddRange(main.Revisions.Where(revision => revision.Commit == reply.Commit)
            .SelectMany(revision => revision.Refs, (_, one) => one.Name));
        reply.OllamaLayers.AddRange(commit.Entry.OllamaLayers);
        reply.Architecture = commit.Entry.WeightMetadata?.Architecture ?? "";
        await AddFilesAsync(reply, commit, globs, hasPatterns: request.Files.Count > 0, cancellation);
        // Only a snapshot says which files of an earlier commit belong to the name.
        var others = name.Others.Where(other => other.IsSelection).Select(other => other.Commit)
            .Intersect(name.Revision.Entries);
        if (request.AsDownload)
        {
            var whole = globs.IsEmpty ? name : await FindWholeAsync(name, cancellation);
            reply.Download = await new HubDownloadDescriber(library, hubs)
                .DescribeAsync(name, whole, reply, cancellation);
            others = whole.Covered.Where(one => one != commit && name.Tag.Length == 0);
        }
        foreach (var other in others)
            if (await TryAddOtherAsync(reply, other, globs, cancellation))
                name = name with { Others = name.Others.RemoveAll(one => one.Commit == other) };
        ModelReplyMapper.AddOthers(reply.Model, name);
        return reply;
    }

    private async Task<ResolvedName> FindAsync(
        LocateRequest request, Action<string> warn, CancellationToken cancellation)
    {
        var patterns = request.Files;
        var choice = new RestoreChoice(warn);
        try
        {
            return await fileLookup.FindAsync(request.Model, patterns, choice, cancellation);
        }
        catch (CommandException e) when (e.Code == ErrorCode.Ambiguous && request.AsDownload && patterns.Count > 0)
        {
            // The patterns may select files of several commits, which one snapshot can hold.
            var whole = await fileLookup.FindAsync(request.Model, [], choice, cancellation);
            if (whole.Others.IsEmpty) throw;
            return whole with { Files = FilePatterns.Parse(patterns) };
        }
    }

    /// <summary>Resolves a name without its selection of files, unless only that makes it unambiguous.</summary>
    private async Task<ResolvedName> FindWholeAsync(ResolvedName name, CancellationToken cancellation)
    {
        var reference = ModelReference.Parse(name.Text).SplitTag().Reference;
        var selectsFiles = name.Tag.Length > 0 || reference.Path.Length > 0;
        var text = selectsFiles ? (reference with { Path = "" }).Format() : name.Text;
        var whole = await lookup.FindAsync(text, cancellation);
        return whole is { Commit: not null, Rivals.IsEmpty: true } ? whole : name;
    }

    /// <summary>Adds the files that another entry supplies, if this node has them.</summary>
    private async Task<bool> TryAddOtherAsync(
        LocateReply reply, ModelCommit commit, ImmutableArray<FileGlob> globs, CancellationToken cancellation)
    {
        var other = new LocateReply { Model = new ModelInfo() };
        try
        {
            await AddFilesAsync(other, commit, globs, hasPatterns: true, cancellation);
        }
        catch (CommandException)
        {
            // The reply then names the entry as not included, and exporting it by its ID gives the reason.
            return false;
        }
        var files = other.Files
            .Where(reply.Download is { } to ? HubCacheLayoutBuilder.CreateMatcher(to.Snapshots[^1]) : _ => true)
            .ExceptBy(reply.Files.Select(file => file.Path), file => file.Path).ToList();
        // The command reports a missing file that its patterns select.
        if (files.Count == 0 || (globs.IsEmpty && !files.TrueForAll(ToolCacheLayoutBuilder.IsLocal))) return false;
        reply.Files.AddRange(files);
        reply.Model.Warnings.AddRange(other.Model.Warnings.Except(reply.Model.Warnings).ToList());
        return true;
    }

    private async Task AddFilesAsync(
        LocateReply reply, ModelCommit commit, ImmutableArray<FileGlob> globs, bool hasPatterns,
        CancellationToken cancellation)
    {
        var content = table.GetContent(commit.ModelId) ?? throw new CommandException(
            ErrorCode.NotHere,
            $"this node has no part of {commit.Model}: `weightswarm restore {ShellQuoting.Quote(commit.Model)} DIR` " +
            "downloads it to a folder that programs can load it from");
        if (commit.IsAttached) content = await fileLookup.FetchAttachedAsync(commit, cancellation);
        var getPath = LocalModelFileLocator.CreatePathResolver(models, content, store);
        var getParts = LocalModelFileLocator.CreatePartResolver(models, commit.ModelId);
        var isDonated = table.Find(commit.ModelId) is { InPlace: false };
        var files = await fileLookup.GetFilesAsync(content, cancellation);
        // The command applies its own patterns, and needs the other files to complete what they select.
        if (!hasPatterns && !globs.IsEmpty)
            files = files.Where(file => globs.Any(glob => glob.Matches(file.File.Path)));
        var accepted = ApplyProof(commit, [.. files], globs, GetLocalParts, reply.Model.Warnings.Add, cancellation);
        reply.Files.AddRange(accepted.Select(file =>
            new LocatedFileInfo
            {
                Path = file.File.Path,
                Bytes = (ulong)file.File.Bytes,
                Sha256 = file.File.Sha256.ToString(),
                Place = ResolvePath(getPath(file.File)),
                Parts = { file.Index >= 0 ? getParts(file.File) : [] },
                Blob = file.Tag,
                Donated = isDonated && file.Index >= 0,
            }));
        reply.OllamaSetups.AddRange(content.Manifest.Files
            .Where(file => file.Path.EndsWith(".gguf", StringComparison.OrdinalIgnoreCase))
            .Select(file => SavedOllamaSettings.FindForOwner(state, commit.Model, file.Sha256))
            .OfType<OllamaSetupInfo>());

        IReadOnlyList<string> GetLocalParts(ManifestFile file) => getPath(file) is { } path ? [path] : getParts(file);
    }

    /// <summary>
    /// Returns the files that do not contradict the commit's proof. A program's cache has them under the model's name,
    /// so a request by ID makes no difference. The command checks each file's SHA-256.
    /// </summary>
    /// <exception cref="CommandException">A file that the globs select contradicts the proof.</exception>
    private IEnumerable<ServedModelFile> ApplyProof(
        ModelCommit commit, List<ServedModelFile> files, ImmutableArray<FileGlob> globs,
        Func<ManifestFile, IReadOnlyList<string>> getParts, Action<string> warn, CancellationToken cancellation)
    {
        var matches = files.Where(file => file.Expected is not null).Select(file => file.Expected!).ToList();
        if (matches.Count == 0)
        {
            if (proofs.DescribeMissing(commit).Problem is { Length: > 0 } problem)
                warn($"the files were not compared with their commit, because {problem}");
            var pointer = GitCommitFileVerifier.FindLfsPointer(
                files.Select(file => file.File), file => getParts(file) is [var path] ? path : null);
            if (pointer is not null) warn(GitCommitFileVerifier.DescribeLfsPointer(pointer));
            return files;
        }

        var compared = proofs.Compare(commit, matches, getParts, isHashed: false, cancellation);
        var selected = compared.Mismatches.FindAll(
            match => globs.IsEmpty || globs.Any(glob => glob.Matches(match.File.Path)));
        var result = CommitProofResult.Create(null, compared with { Mismatches = selected });
        new CommitProofPolicy().Enforce(commit, result);
        if (result.Problem.Length > 0) warn(result.Problem);
        if (compared.Fault.Length > 0) warn($"{compared.Fault}, and is not exported");
        return files.ExceptBy(compared.Mismatches, file => file.Expected);
    }

    /// <summary>Resolves symbolic links, because a hard link must be made to the file itself.</summary>
    private static string ResolvePath(string? path)
    {
        try
        {
            return path is null ? "" : DiskFiles.Read(path, () => Posix.RealPath(path));
        }
        catch (IOException)
        {
            // It was deleted, or its disk began to hang, since it was last checked.
            return "";
        }
    }
}
