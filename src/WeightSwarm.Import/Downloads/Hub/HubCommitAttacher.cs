using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Import.Downloads.Hub;

/// <summary>Downloads the small files in which a hub's commit differs from an entry, and attaches them.</summary>
public sealed partial class HubCommitAttacher(
    CommitAttacher attacher, ContentAddressedStore store, IStoredModelSource storedModels, CommitFetcher commits,
    AttachedFileGate gate, ILogger<HubCommitAttacher> log)
{
    /// <summary>
    /// Attaches the commit of a plan that has <see cref="HubAddPlan.SharedWeights"/>, and returns the plan as
    /// preserved. If the files turn out to need an entry of their own, returns it as a download instead. For a commit
    /// that is attached already, gets what this node lacks.
    /// </summary>
    /// <exception cref="CommandException">The hub fails, the node is paused, or its state disk is full.</exception>
    internal async Task<HubAddPlan> AttachAsync(
        HubAddPlan plan, HubClient client, CancellationToken cancellation)
    {
        var torrent = plan.SharedWeights!;
        var download = plan with { SharedWeights = null, Known = null };
        if (await FetchAsync(plan, client, CommitAttachment.MaxTotalBytes, (_, _) => true, cancellation)
            is not var (manifest, secrets)) return download;
        var known = torrent.Entry.FindCommit($"{plan.Name}", plan.Revision);
        if (known is not null && known.ManifestHash != manifest.Hash) return download;

        plan = plan.WithoutSecrets(secrets);
        // The name must not move from a commit that loads to one that may not.
        if (secrets.Exists(secret => LoaderFiles.MayBeLoaded(secret.Path)))
            plan = plan with { Model = plan.Model with { Aliases = plan.Model.Aliases?.WithoutMain() } };
        var (proof, note) = known?.ProofHash is { } hash && store.GetSize(hash) is not null ? (hash, "")
            : await FetchProofAsync(plan, manifest, cancellation);
        if (attacher.Describe(torrent, plan.Commit, manifest, proof) is not { } attachment) return download;
        foreach (var warning in ExcludedFileMessages.Format(secrets)) LogSecrets($"{plan.Name}", warning);
        return plan with
        {
            Known = await attacher.PublishAsync(torrent.Entry, attachment, plan.Options.Trigger, cancellation),
            IsPreserved = true,
            IsNewCommit = known is null,
            Notes = note.Length > 0 ? plan.Notes.Add(note) : plan.Notes,
        };
    }

    /// <summary>
    /// Stores the files that the torrent lacks, and lists all, except new ones that contain secrets. Returns null if
    /// they are not small after all, need more than <paramref name="maxBytes"/>, or <paramref name="mayStore"/> rejects
    /// a path and its content.
    /// </summary>
    internal async Task<Manifest?> FetchFilesAsync(
        HubAddPlan plan, HubClient client, long maxBytes, Func<string, byte[], bool> mayStore,
        CancellationToken cancellation) =>
        (await FetchAsync(plan, client, maxBytes, mayStore, cancellation))?.Manifest;

    private async Task<(Manifest Manifest, List<SkippedPath> Secrets)?> FetchAsync(
        HubAddPlan plan, HubClient client, long maxBytes, Func<string, byte[], bool> mayStore,
        CancellationToken cancellation)
    {
        var (model, torrent) = (plan.Model, plan.SharedWeights!);
        // Locating the files wakes their disk, which a commit proof makes unnecessary.
        Func<ManifestFile, string?>? locate = null;
        var known = new KnownCommitFiles(
            torrent, store,
            file => (locate ??= LocalModelFileLocator.CreatePathResolver(storedModels, torrent.Entry.ModelId))(file));
        var files = model.Files.ToDictionary(file => file, known.Find);
        var missing = model.Files.RemoveAll(file => files[file] is not null);
        if (!CommitAttachment.AreSmall([.. missing.Select(file => file.Bytes)])
            || missing.Sum(file => file.Bytes) > maxBytes
            || OriginUrl.Parse(plan.Choice.Hub.GetFilesUrl(model.Name, model.Commit), out _) is not { } origin)
            return null;

        Dictionary<SkippedPath, byte[]> secrets = [];
        foreach (var file in missing)
        {
            gate.CheckDownloads();
            var bytes = file.Bytes == 0 ? [] : await client.FindLocalFileAsync(file, cancellation);
            bytes ??= await client.GetFileAsync(
                origin.GetFileUrl(file.Path), (int)file.Bytes, gate.OnReceivedAsync, cancellation);
            var verified = files[file] = Verify(file, bytes);
            if (torrent.Manifest.Files.Contains(verified)) continue;
            if (WeightFiles.IsWeights(file.Path, file.Bytes) || !mayStore(file.Path, bytes)) return null;
            if (!plan.Includes(file.Path) && SecretScanner.Find(file.Path, bytes) is { } found)
                secrets[new(file.Path, FileSkipReason.Secret, found)] = bytes;
            else store.PutAttached(bytes);
        }
        var all = Manifest.FromFiles(files.Values.OfType<ManifestFile>());
        if (torrent.Entry.FindCommit($"{plan.Name}", plan.Revision)?.ManifestHash != all.Hash)
        {
            var kept = all.Files.ExceptBy(secrets.Keys.Select(secret => secret.Path), file => file.Path);
            return (Manifest.FromFiles(kept), [.. secrets.Keys]);
        }
        // The commit has been published with these files.
        foreach (var bytes in secrets.Values) store.PutAttached(bytes);
        return (all, []);
    }

    private static ManifestFile Verify(HubFile file, byte[] bytes)
    {
        var sha256 = Hash256.Compute(bytes);
        var (listed, actual) =
            file.Sha256.Length > 0 ? (file.Sha256, $"{sha256}") : (file.GitId, GitObject.ComputeId("blob", bytes));
        if (listed.Length > 0 && listed != actual)
            throw new CommandException(
                ErrorCode.WrongBytes,
                $"the data that the server sent for '{file.Path}' has the hash {actual}, not {listed}; try again, or " +
                "use another --hub");
        var root = bytes.Length == 0 ? default : MerkleTree.ComputeSmallFileRoot(MerkleTree.HashLeaves(bytes));
        return new(file.Path, file.Bytes, sha256, root);
    }

    private async Task<(Hash256? Hash, string Note)> FetchProofAsync(
        HubAddPlan plan, Manifest manifest, CancellationToken cancellation)
    {
        var (model, folder) = (plan.Model, GitCommitFetcher.CreateTemporaryFolder());
        using var cleanup = new DisposeAction(() => ScratchFiles.DeleteFolder(folder));
        try
        {
            var paths = manifest.Files.Select(file => file.Path).ToList();
            var fetched = await commits.FetchAsync(
                plan.Access, model.Name, model.Commit, paths, folder, _ => { }, cancellation);
            var bytes = fetched.ToBytes();
            return FindMismatch(bytes, plan, manifest) is { } problem ? GitCommitProofBuilder.Mismatch(problem)
                : GitCommitProofBuilder.Saved(store.PutAttached(bytes), model.Commit);
        }
        catch (Exception e) when (e is GitException || Disk.IsError(e))
        {
            return GitCommitProofBuilder.None(e.Message);
        }
    }

    /// <summary>Says how a serialised proof contradicts a commit's files; null if it does not.</summary>
    // This node may store none of the torrent, so the proof is compared with the Git ids that the files matched.
    internal static string? FindMismatch(byte[] bytes, HubAddPlan plan, Manifest manifest)
    {
        var (proof, problem) = CommitProofProvider.Check(bytes, plan.Revision, manifest);
        if (proof is null) return problem;
        var ids = plan.Model.Files.Where(one => one.Sha256.Length == 0).ToDictionary(one => one.Path, one => one.GitId);
        var other = proof.Chain.Files.FirstOrDefault(
            file => !file.IsPointer && file.Id != ids.GetValueOrDefault(file.File.Path));
        return other is null ? null : $"'{other.File.Path}' differs from the file in the commit";
    }

    [LoggerMessage(2344, LogLevel.Warning, "{Model}: {Warning}")]
    private partial void LogSecrets(string model, string warning);
}
