using System.Collections.Concurrent;
using System.Net;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Export;
using WeightSwarm.Import;
using WeightSwarm.Node;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Node.Networking.Manifests;
using WeightSwarm.Tests.Node.Storage.Donations;
using WeightSwarm.Tests.Node.Storage.Scrub;
using WeightSwarm.Tests.Support;
using WeightSwarm.Tests.Torrent;
using WeightSwarm.Torrent;
using TempFolder = WeightSwarm.Tests.Node.State.Store.TempFolder;

namespace WeightSwarm.Tests.Node.Storage.Replicas;

/// <summary>
/// Runs the replica loop with a real store and real files, a simulated engine, no network and a frozen clock. Records,
/// in order, the loop's calls to the engine and its inputs to the core.
/// </summary>
internal sealed class ReplicaRig : IAsyncDisposable
{
    private static readonly TimeSpan _timeout = TimeSpan.FromMinutes(1);

    private readonly TempFolder _folder = new();
    private readonly SimulatedSwarm _swarm = new();
    private readonly SimulatedTorrentEngine _engine, _seeder;
    private readonly ConcurrentQueue<string> _steps = new();
    private readonly ConcurrentDictionary<Hash256, CatalogueEntry> _others = new();
    private readonly ConcurrentDictionary<string, string> _variables = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly ServiceProvider _services;
    private readonly LocalReplicaEventLoop _loop;
    private bool _started;

    /// <summary>Creates a rig with one donation of <paramref name="quota"/> bytes.</summary>
    public ReplicaRig(long quota = 10_000_000, ITorrentEngineFactory? engines = null, IScrubReader? reader = null)
    {
        (_engine, _seeder) = (new SimulatedTorrentEngine(_swarm), new SimulatedTorrentEngine(_swarm));
        var options =
            new DaemonOptions { StateFolder = _folder.At("state"), Listen = IPAddress.Loopback, TorrentPort = 0 };
        var sources = DaemonConfigSources.Empty with { Environment = _variables.GetValueOrDefault };
        _services = new ServiceCollection().AddLogging()
            .AddSingleton<IHostApplicationLifetime>(new RecordingLifetime(_steps))
            .AddPlatform(options).AddNode(options, NodeSettings.Read(sources))
            .AddImport(options).AddExport()
            // These tests compare the folders' contents, so no recovery metadata is written there.
            .RemoveAll<IModelFolderObserver>()
            .AddSingleton<TimeProvider>(new AutoAdvancingTimeProvider(1_800_000_000_000))
            .AddSingleton<IVolumeInspector>(new FakeVolumes())
            .AddSingleton<ICopyChallenger>(new FakeChallenger(this))
            .AddSingleton<Func<IScrubReader>>(() => reader ?? new UncachedDiskReader())
            .AddSingleton(engines ?? new RecordingEngineFactory(this))
            .AddSingleton(
                provider => new ListingLookup(
                    provider.GetRequiredService<SwarmHandle>(),
                    (_, model) => _others.TryGetValue(model, out var entry) ? Listing with { Entry = entry } : Listing))
            .BuildServiceProvider();
        _ = ServeAsync(Get<SwarmHandle>());
        Donation = Get<DonationLedger>().Donate(quota, _folder.At("donation")).Donation!;
        var content = ScrubbedModel.CreateHeld(_folder.Root).Content;
        var torrent = content.Metainfo.ToEngineBytes();
        Store.Content.Put(content.Manifest.ToBytes().Span);
        Content = content with
        {
            Entry = content.Entry with { MetainfoHash = Store.Content.Put(torrent), MetainfoBytes = torrent.Length },
        };
        Listing = new ModelListing(ListingState.Catalogued, Content.Entry, IsPrivate: true);
        Key = new LocalModelKey(
            Content.Entry.ModelId, DonationStructure.GetModelFolder(Donation.Path, Content.Entry.ModelId));
        _loop = Get<LocalReplicaEventLoop>();
    }

    /// <summary>The listing returned for the model; initially catalogued.</summary>
    public ModelListing Listing { get; set; }

    /// <summary>The core that answers queries; initially none.</summary>
    public SwarmCore? Core { get; set; }

    /// <summary>Whether the peers of <see cref="Core"/> answer challenges; false if they died unnoticed.</summary>
    public bool PeersAnswer { get; set; } = true;

    /// <summary>Whether each of the peers' slices has a corrupt piece that samples miss.</summary>
    public bool PeersHaveBadPieces { get; set; }

    public Donation Donation { get; }

    /// <summary>The model, which has <see cref="ScrubbedModel.Slices"/> slices.</summary>
    public ModelContent Content { get; }

    /// <summary>The model's location in the donation.</summary>
    public LocalModelKey Key { get; }

    public NodeStore Store => Get<NodeStore>();

    /// <summary>The currently loaded replica.</summary>
    public LocalReplica Loaded => Get<ReplicaTable>().Models[Key.Model];

    public ReplicaWorkQueue Queue => Get<ReplicaWorkQueue>();

    /// <summary>The recorded steps, such as "engine: Remove" and "core: lost 0".</summary>
    public IReadOnlyList<string> Steps => [.. _steps];

    /// <summary>Returns the steps, including those still queued for the core.</summary>
    public async Task<IReadOnlyList<string>> GetStepsAsync() =>
        await Get<SwarmHandle>().QueryAsync(_ => Steps, _stop.Token);

    /// <summary>Invoked before each recorded engine call.</summary>
    public Action<string> OnEngineCall { get; set; } = _ => { };

    public T Get<T>() where T : notnull => _services.GetRequiredService<T>();

    /// <summary>Switches a setting on or off, as an edit of the configuration and a reload do.</summary>
    public void Configure(Setting setting, bool isOn)
    {
        _variables[setting.Variable] = isOn ? "true" : "false";
        Assert.True(Get<LiveSettings>().Reload());
    }

    /// <summary>Moves the database to memory, as a full system disk does.</summary>
    public void FillStateDisk() =>
        Store.Writability.Suspend(new StateDiskFault(StateDiskFaultKind.Full, "the disk is full", "free space"));

    /// <summary>Returns the path of one of the model's files in the donation.</summary>
    public string GetFilePath(string path) => Path.Combine(Key.Folder, Content.Metainfo.Name, path);

    /// <summary>Returns a path in the test's temporary folder.</summary>
    public string At(string name) => _folder.At(name);

    /// <summary>Writes the given slices into the donation, with holes for the others, and loads the model.</summary>
    public async Task HoldAsync(params int[] held)
    {
        await RecordAsync(held);
        var others = SliceSet.Create(Enumerable.Range(0, ScrubbedModel.Slices).Except(held));
        SliceEraser.Erase(
            Content, ModelDiskLayout.CreateWhole(Content.Metainfo), Key.Folder, others, SliceSet.Create(held));
        await Get<DonationLedger>().RecountAsync(Donation.Id, CancellationToken.None);
        await ResumeAsync();
    }

    /// <summary>Writes the model into the donation and records the given slices as verified.</summary>
    public async Task RecordAsync(params int[] held)
    {
        ScrubbedModel.Write(Path.Combine(Key.Folder, Content.Metainfo.Name));
        Store.Models.Add(Key, Donation.Id, []);
        foreach (var slice in held) Store.Models.MarkSliceVerified(Key, slice);
        await Get<DonationLedger>().RecountAsync(Donation.Id, CancellationToken.None);
    }

    /// <summary>Writes and records other models, each with a sparse file large enough to deduplicate.</summary>
    public async Task RecordManyAsync(int count, bool hasOnlyEntries = false)
    {
        for (var number = 1; number <= count; number++)
        {
            var bytes = new byte[2 * ScrubbedModel.Piece];
            BitConverter.TryWriteBytes(bytes, number);
            var (entry, manifest, metainfo) = ScrubbedModel.Describe([("a", bytes), ("b", [1])]);
            var torrent = metainfo.ToEngineBytes();
            var key = new LocalModelKey(
                entry.ModelId, DonationStructure.GetModelFolder(Donation.Path, entry.ModelId));
            _others[key.Model] = entry with { MetainfoHash = Hash256.Compute(torrent), MetainfoBytes = torrent.Length };
            // Written directly, because the store would sync each file.
            Write(GetContentPath(Hash256.Compute(torrent)), torrent);
            Write(GetContentPath(manifest.Hash), manifest.ToBytes().ToArray());
            Write(Path.Combine(key.Folder, metainfo.Name, "a"), bytes[..sizeof(int)], bytes.Length);
            Write(Path.Combine(key.Folder, metainfo.Name, "b"), [1]);
            if (hasOnlyEntries)
            {
                Store.Entries.Save(_others[key.Model]);
                continue;
            }
            Store.Models.Add(key, Donation.Id, []);
            Store.Models.MarkSliceVerified(key, 0);
        }
        await Get<DonationLedger>().RecountAsync(Donation.Id, CancellationToken.None);

        static void Write(string path, byte[] bytes, int? length = null)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            using var file = File.Create(path);
            file.Write(bytes);
            file.SetLength(length ?? bytes.Length);
        }
    }

    /// <summary>Returns the path of a manifest or .torrent in the state folder.</summary>
    public string GetContentPath(Hash256 hash) => _folder.At($"state/content/{hash.ToString()[..2]}/{hash}");

    /// <summary>Starts the replica loop and reconciles it with the store.</summary>
    public async Task ResumeAsync()
    {
        await StartAsync();
        await Queue.ReconcileAsync();
    }

    /// <summary>Adds the model in place from a folder.</summary>
    public async Task AddAsync(string folder)
    {
        await StartAsync();
        await Queue.AdoptAsync(Content, folder, InPlaceModelFiles.ReadStamps(Content.Manifest, folder));
    }

    /// <summary>Connects the engine to a seeder that has the complete model.</summary>
    public async Task SeedAsync()
    {
        var folder = _folder.At("seeder");
        ScrubbedModel.Write(Path.Combine(folder, Content.Metainfo.Name));
        var key = await _seeder.AddAsync(
            new TorrentSpec { Metainfo = Content.Metainfo.ToEngineBytes(), SaveFolder = folder }, _stop.Token);
        await _engine.ConnectPeerAsync(key, new IPEndPoint(IPAddress.Loopback, _seeder.ListenPort), _stop.Token);
    }

    /// <summary>Joins a network in which one other node has the whole model.</summary>
    public void AddPeer(PeerCopy copy = PeerCopy.Good) => Core = PeerHoldingsRig.CreateCore(Content.Entry, copy);

    /// <summary>Releases a slice without proofs, as the planner does at a deadline.</summary>
    public void ReleaseUnproven(int slice, ReleaseReason reason) => Queue.MoveToTrash(
        new CoreOutput.TrashSliceRequest(Content.Entry.ModelId, slice, reason, CopiesLeft: 0, Unproven: true));

    /// <summary>Returns the texts of the history's erasures.</summary>
    public IEnumerable<string> ListErasures() =>
        Store.History.List().Where(item => item.Kind == "erased").Select(item => item.Text);

    /// <summary>Releases a slice, as the planner does when enough other nodes hold it.</summary>
    public void Release(int slice, ReleaseReason reason = ReleaseReason.Trim) => Queue.MoveToTrash(
        new CoreOutput.TrashSliceRequest(Content.Entry.ModelId, slice, reason, CopiesLeft: 5, Unproven: false));

    /// <summary>Returns a slice's state as seen by the rest of the daemon.</summary>
    public (bool Held, bool Trash) GetSliceState(int slice) =>
        Get<ReplicaTable>().GetSliceState(Content.Entry.ModelId, slice);

    /// <summary>Waits until a step has occurred at least <paramref name="times"/> times.</summary>
    public Task WaitForStepAsync(string step, int times = 1) =>
        WaitUntilAsync(() => _steps.Count(s => s == step) >= times, step);

    /// <summary>Advances time one second at a time until a step occurs.</summary>
    public Task TickUntilAsync(string step) => TickUntilAsync(() => _steps.Contains(step), step);

    /// <summary>Advances time one second at a time until a condition holds.</summary>
    public Task TickUntilAsync(Func<bool> condition, string what) => WaitUntilAsync(
        () =>
        {
            ((AutoAdvancingTimeProvider)Get<TimeProvider>()).Advance(1_000);
            Queue.Post(new ReplicaWorkQueue.PollReplicasRequest());
            return condition();
        },
        what);

    /// <summary>Runs the periodic update once, and waits for it.</summary>
    public Task TickAsync(long afterMs = 1_000)
    {
        ((AutoAdvancingTimeProvider)Get<TimeProvider>()).Advance(afterMs);
        Queue.Post(new ReplicaWorkQueue.PollReplicasRequest());
        return Queue.ReconcileAsync();
    }

    /// <summary>Changes the model's listing and waits until the replica loop has applied it.</summary>
    public Task SetListingAsync(ListingState state, CatalogueEntry? entry = null)
    {
        Listing = new ModelListing(
            state, state == ListingState.Local ? null : entry ?? Content.Entry, IsPrivate: true);
        return ResumeAsync();
    }

    /// <summary>Asserts that the donation has every byte of the model.</summary>
    public void AssertIntact() =>
        Assert.All(ScrubbedModel.Files, file => Assert.Equal(file.Content, File.ReadAllBytes(GetFilePath(file.Path))));

    public Task WaitUntilAsync(Func<bool> condition, string what) =>
        Eventually.True(condition, _timeout, () => $"no '{what}' in\n{string.Join('\n', _steps)}");

    /// <summary>Asserts that the steps occurred in this order, ignoring any others.</summary>
    public void AssertOrder(params string[] steps)
    {
        var at = 0;
        foreach (var step in _steps)
            if (at < steps.Length && step == steps[at]) at++;
        Assert.True(at == steps.Length, $"'{steps.ElementAtOrDefault(at)}' is missing, or comes too early, in\n" +
            string.Join('\n', _steps));
    }

    public async ValueTask DisposeAsync()
    {
        await _loop.StopAsync(CancellationToken.None);
        await _stop.CancelAsync();
        await _services.DisposeAsync();
        await _seeder.DisposeAsync();
        _stop.Dispose();
        _folder.Dispose();
    }

    private Task StartAsync()
    {
        if (_started) return Task.CompletedTask;
        _started = true;
        return _loop.StartAsync(CancellationToken.None);
    }

    /// <summary>Stands in for the core: acts as a node without a network and records its inputs.</summary>
    private async Task ServeAsync(SwarmHandle swarm)
    {
        await foreach (var work in swarm.Reader.ReadAllAsync(_stop.Token))
            if (work is SwarmHandle.QueryItem query)
            {
                swarm.Current = Core?.Status;
                query.Run(Core);
            }
            else if (work is SwarmHandle.InputItem { Value: var input } && Describe(input) is { } step)
                _steps.Enqueue(step);
    }

    private string? Describe(CoreInput input) => input switch
    {
        CoreInput.SliceVerified i => $"core: verified {i.Slice}{FormatUnrecordedSuffix(i.Slice)}",
        CoreInput.SliceLost i => $"core: lost {i.Slice}",
        CoreInput.ModelNoLongerServed => "core: dropped",
        CoreInput.FetchFailed i => $"core: failed {i.Slice}",
        CoreInput.HeldSlicesReported i => $"core: held [{string.Join(' ', i.Slices.Slices)}]",
        CoreInput.TrashedSlicesChanged i => $"core: trash [{string.Join(' ', i.Slices.Slices)}]",
        _ => null,
    };

    private string FormatUnrecordedSuffix(int slice) =>
        Store.Models.Find(Key)?.Verified.Contains(slice) == true ? "" : " without a record of it";

    private sealed class FakeChallenger(ReplicaRig rig) : ICopyChallenger
    {
        public Task<bool> ProvesSampleAsync(ReplicaKey copy, CancellationToken stopping) =>
            Task.FromResult(rig.PeersAnswer);

        public Task<bool?> ProvesEveryPieceAsync(ReplicaKey copy, TimeSpan wait, CancellationToken stopping) =>
            Task.FromResult<bool?>(rig.PeersAnswer && !rig.PeersHaveBadPieces);
    }

    private sealed class RecordingEngineFactory(ReplicaRig rig) : ITorrentEngineFactory
    {
        public ITorrentEngine Create(TorrentEngineOptions options)
        {
            var engine = DispatchProxy.Create<ITorrentEngine, EngineRecorder>();
            ((EngineRecorder)engine).Attach(rig._engine, call =>
            {
                rig.OnEngineCall(call);
                // Go through the core's swarm, so that this step is ordered relative to the core's inputs.
                _ = rig.Get<SwarmHandle>().QueryAsync(_ => RecordStep($"engine: {call}"), rig._stop.Token);
            });
            return engine;
        }

        private bool RecordStep(string step)
        {
            rig._steps.Enqueue(step);
            return true;
        }
    }

    private sealed class RecordingLifetime(ConcurrentQueue<string> steps) : IHostApplicationLifetime
    {
        public CancellationToken ApplicationStarted => default;
        public CancellationToken ApplicationStopping => default;
        public CancellationToken ApplicationStopped => default;

        public void StopApplication() => steps.Enqueue("the daemon stops");
    }
}

/// <summary>A proxy that forwards all calls to an engine, and first reports add, remove and flush calls.</summary>
public class EngineRecorder : DispatchProxy
{
    private ITorrentEngine? _engine;
    private Action<string>? _onCall;

    internal void Attach(ITorrentEngine engine, Action<string> onCall) => (_engine, _onCall) = (engine, onCall);

    /// <inheritdoc/>
    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        if (targetMethod!.Name is "AddAsync" or "RemoveAsync" or "FlushAsync")
            _onCall!(targetMethod.Name.Replace("Async", "", StringComparison.Ordinal));
        return targetMethod.Invoke(_engine, BindingFlags.DoNotWrapExceptions, null, args, null);
    }
}
