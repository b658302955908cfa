using WeightSwarm.Export.Restore;
using WeightSwarm.Import.Anywhere;
using WeightSwarm.Import.HuggingFace;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Control.Client;

/// <summary>Handles <c>restore ORG/MODEL@COMMIT DIR --anywhere</c> in the caller's process.</summary>
public static class RestoreFromAnywhereHandler
{
    private static readonly TimeSpan _trialTime = TimeSpan.FromMinutes(1);

    /// <exception cref="CommandException">No copy with the wanted files is found, arrives and matches the commit, or
    /// the files cannot be written.</exception>
    public static async Task<V1.RestoreResult> RunAsync(ClientRestore restore, StandaloneOptions options)
    {
        var query = NameQuery.ParseCommit(restore.Request.Model, restore.Globs);
        using var search = new NameSearch(query, options.ToNetwork(), options.Time);
        restore.Report(new RestoreProgress(RestorePhase.Locating, 0, 0, 0, 0, ""));
        var copies = await search.ListUsableAsync(restore.Cancellation);
        var trialTime = options.Timeout < _trialTime ? options.Timeout.Value : _trialTime;
        return await new CopyTrials<V1.RestoreResult>(new Download(search, restore, options), trialTime, options.Time)
            .RunAsync(copies, restore.Cancellation);
    }

    private sealed class Download(NameSearch search, ClientRestore restore, StandaloneOptions options)
        : ICopyDownload<V1.RestoreResult>
    {
        private volatile RestoreProgress? _progress;

        public long? ReceivedBytes => _progress switch
        {
            null => 0,
            { Phase: RestorePhase.Fetching or RestorePhase.Waiting } progress => progress.Bytes,
            _ => null,
        };

        public async Task<V1.RestoreResult> RunAsync(
            FoundCopy copy, IReadOnlyList<IPEndPoint> seeders, CancellationToken cancellation)
        {
            _progress = null;
            var (content, proof) = await search.ReadMetadataAsync(copy, cancellation);
            var downloader = new StandaloneDownloader(options, isLocal: false, Report) { AvoidsPrivatePeers = true };
            await downloader.AddSeedersAsync(
                [.. options.Peers, .. seeders.Select(seeder => $"{seeder}")], _ => true, cancellation);
            var source = new RestoreSource(
                content, proof, (files, staging) => downloader.FetchAsync(files.ToTorrent(), staging, cancellation),
                async file => await search.ReadFileAsync(copy.Holder, file, cancellation))
            {
                // The content describes an attached commit already.
                Commit = null,
                Globs = restore.Globs,
                Policy = new() { IsFromStranger = true },
            };
            var result = await (restore with { Report = Report, Cancellation = cancellation }).RunAsync(source);
            if (copy.Coverage.Missing is { IsEmpty: false } missing)
                result.Model.Warnings.Add(
                    $"this copy is only part of the commit: it lacks {SentenceFormatter.JoinFirst(missing)}");
            return result;
        }

        public Task DiscardAsync(Hash256 torrent)
        {
            using var rights = UnixUserImpersonation.Become(restore.User);
            RestoreStagingFolder.Discard(torrent, search.Query.Repository, restore.Request.Folder);
            return Task.CompletedTask;
        }

        private void Report(RestoreProgress progress) => restore.Report(_progress = progress);
    }
}
