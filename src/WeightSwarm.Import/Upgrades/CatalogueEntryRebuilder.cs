using Microsoft.Extensions.Hosting;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Import.Upgrades;

/// <summary>
/// At startup, rebuilds catalogue entries that version 0.1 deleted, from each local model's stored .torrent and
/// manifest. A curator may have withdrawn the model meanwhile, so a rebuilt entry is not published until the user runs
/// <c>network offer</c>.
/// </summary>
internal sealed partial class CatalogueEntryRebuilder(
    NodeStore store, DownloadJobStore jobStore, SwarmHandle swarm, ReplicaWorkQueue replicas,
    ILogger<CatalogueEntryRebuilder> log) : IHostedService
{
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        var missing = store.Models.ListIds().Where(model => store.Entries.Get(model) is null).ToHashSet();
        if (missing.Count == 0) return;
        var policy = swarm.Charter?.Policy;
        var jobs = jobStore.List();
        var manifests = ReadContent().Select(bytes => Manifest.Parse(bytes).Manifest).OfType<Manifest>()
            .ToLookup(manifest => manifest.Bytes);
        foreach (var bytes in ReadContent())
        {
            if (Metainfo.Parse(bytes).Metainfo is not { } metainfo
                || manifests[metainfo.Bytes].FirstOrDefault(m => m.FindMismatch(metainfo) is null) is not { } manifest
                || !missing.Remove(metainfo.InfoHashV2)) continue;
            var entry = CreateEntry(metainfo, bytes, manifest, policy ?? ReplicationPolicy.Default, jobs);
            // Without the charter's slice size the stored slice numbers mean nothing, so the files are verified again.
            if (policy is null)
                foreach (var local in store.Models.ListFolders(entry.ModelId))
                    store.Models.Remove(local.Key);
            if (policy is null) store.Offers.Restrict(entry.ModelId, OfferRestriction.Private);
            store.Entries.Save(entry);
            LogRebuilt(entry.Model);
        }
        await replicas.ReconcileAsync().WaitAsync(cancellationToken);
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private IEnumerable<byte[]> ReadContent() =>
        store.Content.List().Select(hash => store.Content.Read(hash).Bytes).OfType<byte[]>();

    private static CatalogueEntry CreateEntry(
        Metainfo metainfo, byte[] metainfoBytes, Manifest manifest, ReplicationPolicy policy,
        IReadOnlyList<StoredDownloadJob> jobs)
    {
        // A torrent is named either ORG--MODEL or after its commit. Only a download job knows a commit's model.
        var job = jobs.LastOrDefault(job => job.Revision == metainfo.Name);
        var name = ModelName.Parse(job?.Model ?? metainfo.Name.Replace("--", "/", StringComparison.Ordinal), out _);
        return new HashedModel(metainfoBytes, metainfo, manifest, Files: []).CreateEntry(
            name?.ToString() ?? $"recovered/{metainfo.InfoHashV2.ToString()[..12]}",
            ModelName.IsCommit(metainfo.Name) ? metainfo.Name : "", job?.Licence ?? "LicenseRef-unknown", policy);
    }

    [LoggerMessage(2820, LogLevel.Warning,
        "The catalogue entry of {Model} was lost and has been rebuilt; run `weightswarm network offer` to share " +
        "the model again")]
    private partial void LogRebuilt(string model);
}
