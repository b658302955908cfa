using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Audits;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Donated;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Inventory;
using WeightSwarm.Node.Storage.Replicas.Moves;
using WeightSwarm.Node.Storage.Replicas.Repair;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Hosting;

/// <summary>Registers the services that store, verify and audit replicas, except the diagnostic sources.</summary>
internal static class StorageServices
{
    public static IServiceCollection AddStorage(this IServiceCollection services) => services
        .AddSingleton(CreateLedger)
        .AddSingleton(CreateScrubTimings)
        .AddSingleton<Func<IScrubReader>>(() => new UncachedDiskReader())
        .AddSingleton<AuditMessageExchange>()
        .AddSingleton<PeerChallenger>()
        .AddSingleton<ICopyChallenger, CopyChallenger>()
        .AddSingleton<SliceProver>()
        .AddSingleton<MerkleLeafMapCache>()
        .AddSingleton<IVolumeInspector, LinuxVolumeInspector>()
        .AddSingleton<IStoredModelSource, ScrubberReplicaAdapter>()
        .AddSingleton<ReplicaWorkQueue>()
        .AddWithRoles<ReplicaTable>(typeof(IReadOnlyReplicaTable))
        .AddSingleton<IReplicaOperations, ReplicaOperations>()
        .AddSingleton<StoredSliceTracker>()
        .AddSingleton<ReplicaReporter>()
        .AddSingleton<CapacityReporter>()
        .AddSingleton<ModelTorrentManager>()
        .AddSingleton<AnnouncedModelLister>()
        .AddSingleton<TorrentDownloadController>()
        .AddSingleton<IdenticalFileFinder>()
        .AddSingleton<ExportedFileWriteProtector>()
        .AddSingleton<SharedFileCorruptionHandler>()
        .AddSingleton<SliceFlusher>()
        .AddSingleton<UnrecordedSliceScanner>()
        .AddSingleton<UncheckedSliceTracker>()
        .AddSingleton<SliceTrashBin>()
        .AddSingleton<UnfinishedSliceCleaner>()
        .AddSingleton<LeftoverPieceScanner>()
        .AddSingleton<EmptyReplicaCreator>()
        .AddSingleton<SliceFetcher>()
        .AddSingleton<SlicePrefetcher>()
        .AddSingleton<UnchangedContentDetector>()
        .AddSingleton<UserFileChangeTracker>()
        .AddSingleton<InPlaceModelSeeder>()
        .AddSingleton<DownloadedModelImporter>()
        .AddSingleton<ReplacedTrashCleaner>()
        .AddSingleton<DonatedVolumeMonitor>()
        .AddSingleton<DiskErrorHandler>()
        .AddSingleton<SliceRepair>()
        .AddSingleton<BenignFaultDetector>()
        .AddSingleton<DiskFaultRecorder>()
        .AddSingleton<TorrentEngineEventHandler>()
        .AddSingleton<OriginFallbackManager>()
        .AddSingleton<SliceMover>()
        .AddSingleton<SliceFolderSelector>()
        .AddSingleton<DonatedReplicaLoader>()
        .AddSingleton<DonatedReplicaOpener>()
        .AddSingleton<DonatedModelFolders>()
        .AddSingleton<CopyProofs>()
        .AddSingleton<OwnerDeadlines>()
        .AddSingleton<OneCopyConsents>()
        .AddSingleton<DeletionOrders>()
        .AddSingleton<ErasureEvidence>()
        .AddSingleton<ErasureGate>()
        .AddSingleton<ModelFolderEraser>()
        .AddSingleton<DonationCleaner>()
        .AddSingleton<LostDiskReporter>()
        .AddSingleton<ChangedFileVerifier>()
        .AddSingleton<StandbyFolders>()
        .AddSingleton<ReplicaRescanRunner>()
        .AddSingleton<LocalModelMetadataResolver>()
        .AddSingleton<ReplicaReconciler>()
        .AddSingleton<DeleteModelOperation>()
        .AddSingleton<UncataloguedModelEvictor>()
        .AddSingleton<UnshareOperation>()
        .AddSingleton<DonatedSpaceReclaimer>()
        .AddSingleton<HandoverFinisher>()
        .AddSingleton<FileDeduplicator>()
        .AddSingleton<DuplicateFileMerger>()
        .AddSingleton<ReplicaStatePoller>()
        .AddSingleton<StalledDiskMonitor>()
        .AddSingleton<PlannerRequestHandler>()
        .AddSingleton<ReplicaSynchroniser>()
        .AddSingleton<CorruptPieceQuarantine>()
        .AddSingleton<DiskHealthMonitor>()
        .AddSingleton<ISystemLoadGauge, SystemLoadGauge>()
        .AddSingleton<ScrubProgressTracker>()
        .AddSingleton<DiskReadSpeedTracker>()
        .AddSingleton<OnDemandModelVerifier>();

    private static DonationLedger CreateLedger(IServiceProvider s)
    {
        var store = s.GetRequiredService<NodeStore>();
        var ledger = new DonationLedger(
            store.Donations, s.GetRequiredService<NodeKey>().Id, s.GetRequiredService<StateFolder>().FolderPath,
            s.GetRequiredService<IVolumeInspector>(), s.GetRequiredService<TimeProvider>())
        {
            FindRecorded = s.GetRequiredService<ReplicaTable>().FindRecorded,
        };
        ledger.FollowStateFolder();
        ModelSymlinkFolders.FollowStateFolder(s.GetRequiredService<StateFolder>(), store.Models);
        if (store.WasRebuilt) ledger.RecoverDefault();
        return ledger;
    }

    // Resolve eagerly: after a failed start, a loop that is still running would find the container disposed.
    private static ScrubTimingsProvider CreateScrubTimings(IServiceProvider services)
    {
        var (swarm, gate) =
            (services.GetRequiredService<SwarmHandle>(), services.GetRequiredService<WorkPauseGate>());
        var table = services.GetRequiredService<ReplicaTable>();
        return _ => Task.FromResult(
            gate.IsPaused || (swarm.Charter is null && table.Models.IsEmpty) ? null : swarm.Timings);
    }
}
