using WeightSwarm.Control.Replies;
using WeightSwarm.Export.Restore;
using WeightSwarm.Import.Anywhere.Collecting;
using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Import.Anywhere.Transfer;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Control.Client;

/// <summary>Handles <c>restore ORG/MODEL@COMMIT DIR --anywhere</c> in the caller's process.</summary>
public static class RestoreFromAnywhereHandler
{
    /// <summary>Writes the wanted files that survive. The result lists the others.</summary>
    /// <exception cref="CommandException">No wanted file is found, arrives and matches the commit, or the files cannot
    /// be written.</exception>
    public static Task<V1.RestoreResult> RunAsync(ClientRestore restore, StandaloneOptions options)
    {
        var query = NameQuery.ParseCommit(restore.Request.Model, restore.Globs);
        return restore.RunAsUserAsync(query.Repository, () => CollectAsync(query, restore, options));
    }

    private static async Task<V1.RestoreResult> CollectAsync(
        NameQuery query, ClientRestore restore, StandaloneOptions options)
    {
        var (folder, cancellation) = (restore.Request.Folder, restore.Cancellation);
        var engines = TemporaryEngineFactory.CreateStandalone(options.ToNetwork());
        var named = new SeederList(engines.Network, options.Time);
        await named.AddAsync(options.Peers, _ => true, cancellation);
        var seeders = named.Known;
        using var search = new NameSearch(query, engines, options.Time);
        using var target = new CommitRestoreTarget(query, folder, new LinuxVolumeInspector(), restore.Report);
        var earlier = new TorrentStagingFolders(query, folder);
        var transfer = new CopyTransfer(search, engines, engines.Network, new Clock(options.Time))
        {
            NamedSeeders = seeders,
            FindEarlierFolder = earlier.FindFiles,
        };
        var downloader = new CommitDownloader(search, transfer, target, options.Time) { Timeout = options.Timeout };
        var collected = await downloader.RunAsync([], cancellation);

        var proof = CommitProofProvider.CheckFiles(
            collected.Proof, query.Commit, collected.Files, folder, cancellation);
        if (proof.Problem.Length > 0)
            throw new CommandException(
                ErrorCode.VerificationFailed,
                $"the files in {folder} no longer match {query}: {PlainText.Sanitise(proof.Problem)}");
        earlier.Discard(collected.Copies.Select(copy => copy.Commit.ModelId), collected.Coverage.Missing);
        var created = target.Finish(collected.Coverage);
        var outcome = new RestoreOutcome(collected.Files.Length, collected.Files.Sum(file => file.Bytes))
        {
            FetchedBytes = collected.FetchedBytes,
            Kept = collected.Files.Length - collected.Created.Length,
            Created = [.. created],
            Proof = proof,
        };
        return CollectedCommitMapper.Map(query, collected, folder, outcome);
    }
}
