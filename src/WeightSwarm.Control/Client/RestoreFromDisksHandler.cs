using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Export.Offline;
using WeightSwarm.Export.Restore;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Client;

/// <summary>Handles <c>restore --from DISK</c> in the caller's process. Searches the disks once.</summary>
public sealed class RestoreFromDisksHandler(
    IReadOnlyList<string> disks, Action<string> warn, CancellationToken cancellation)
{
    private readonly IReadOnlyList<RecoverableModel> _models =
        DonatedDiskModelFinder.FindModels(disks, warn, cancellation);

    /// <summary>Lists the models on the disks. One without a readable entry has its id as its name.</summary>
    public IEnumerable<ModelInfo> List() => _models.Select(model => model.Entries is [var entry, ..]
        ? ModelReplyMapper.Map(null, [entry.FirstCommit])[0]
        : new ModelInfo { Name = $"{model.Id}", InfoHashV2 = $"{model.Id}" });

    /// <summary>Restores a model from the disks into a folder, or only verifies that folder.</summary>
    /// <exception cref="CommandException">The request cannot be carried out.</exception>
    /// <exception cref="MissingRangesException">The disks lack some data.</exception>
    /// <exception cref="IOException">The target's disk fails.</exception>
    public async Task<RestoreResult> RunAsync(ClientRestore restore)
    {
        var (restorer, name) = await OfflineDiskRestorer.OpenAsync(
            restore.Request.Model, restore.Globs, _models, disks, restore.Report, new(warn));
        if (!restore.Request.Verify) restorer.CheckOutsideSources(restore.Request.Folder);
        var source = new RestoreSource(
            restorer.Content, restorer.ReadProof(), AssembleAsync, restorer.ReadAttachedAsync)
        {
            Commit = name.Commit?.Attachment,
            Globs = name.Files,
            Name = name,
            Policy = new() { Sources = disks },
            MissingProof = CommitProofResult.CreateUnavailable(
                "these disks lack the proof that the model's files match its Git commit"),
        };
        try
        {
            return await restore.RunAsync(source);
        }
        catch (MissingRangesException)
        {
            var entries = _models.SelectMany(model => model.Entries.Take(1));
            if (MainHistory.SuggestEarlier(restorer.Content.Commit, entries, IsPresent) is { Length: > 0 } earlier)
                warn(earlier);
            throw;
        }

        bool IsPresent(ModelCommit one) =>
            ModelCompletenessReport.IsPresent(_models.First(model => model.Id == one.ModelId), restore.Cancellation);

        Task<long> AssembleAsync(RestoreFileSelection needed, RestoreStagingFolder staging) =>
            restorer.AssembleAsync(needed, staging, restore.Cancellation);
    }
}
