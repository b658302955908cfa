using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Hosting;

/// <summary>Keeps <see cref="RecentModelsFile"/> up to date between two backups of the database.</summary>
internal sealed class RecentModelsLoop(
    DatabaseBackupLoop backups, NodeStore store, IReadOnlyReplicaTable table, SwarmHandle swarm, Clock clock)
    : PeriodicLoop(clock)
{
    // A record is signed a moment before it is stored, and a backup may start in between.
    private const long OverlapMs = 10_000;

    // A large file is rewritten less often: once a second for each 100 kB.
    private const int BytesPerMs = 100;

    private static readonly TimeSpan _finalPassTimeout = TimeSpan.FromSeconds(1);

    private (BackupContents? Backup, long Catalogue, int Offers, int Models, int Nodes) _inputs;
    private (int Bytes, Hash256 Hash) _written;

    protected override long IntervalMs => 1000 + _written.Bytes / BytesPerMs;

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        if (backups.Latest is not { } backup || !store.Writability.IsWritable) return;
        var inputs =
            (backup, swarm.CatalogueVersion, store.OffersVersion, table.Count, swarm.Current?.Nodes.Count ?? 0);
        if (inputs == _inputs) return;
        var signed = await swarm.QueryAsync(
            core => core?.ListRecords(record => record.IsListing
                && record.IssuedMs >= backup.StartedMs - OverlapMs
                && (record.Author == core.Self || record.Author.Hash == core.Network.Hash)),
            stopping);
        // A donated disk has the entries of its own models.
        var entries = table.All.Where(replica => replica.InPlace && !backup.Entries.ContainsKey(replica.Entry.ModelId));
        var json = store.RecentModels.Render(entries.Select(replica => replica.Entry), signed ?? []);
        var contents = (json.Length, Hash256.Compute(json));
        if (contents != _written || backup != _inputs.Backup) store.RecentModels.Write(json);
        (_inputs, _written) = (inputs, contents);
    }

    protected override async Task FinishAsync()
    {
        using var timeout = new CancellationTokenSource(_finalPassTimeout, Clock.Time);
        await RunOnceAsync(timeout.Token);
    }
}
