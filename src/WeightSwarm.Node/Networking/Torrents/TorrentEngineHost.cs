using Microsoft.Extensions.Logging.Abstractions;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>Creates the daemon's torrent engine, and those of <see cref="TemporaryEngineFactory"/>.</summary>
public interface ITorrentEngineFactory
{
    /// <summary>Creates an engine that listens on the address in the options.</summary>
    /// <exception cref="TorrentEngineException">The address is in use or does not belong to this machine.</exception>
    ITorrentEngine Create(TorrentEngineOptions options);
}

internal sealed class LibtorrentEngineFactory : ITorrentEngineFactory
{
    public ITorrentEngine Create(TorrentEngineOptions options) => LibtorrentEngine.Create(options);
}

/// <summary>Owns the daemon's torrent engine, which stays open for the daemon's lifetime.</summary>
public sealed partial class TorrentEngineHost : IAsyncDisposable
{
    private const long MaxDhtStateBytes = 1 << 20;

    private static readonly TimeSpan _closeTimeout = TimeSpan.FromSeconds(8);

    private readonly ILogger _log;
    private readonly string _dhtStatePath;
    private readonly bool _isLoopbackOnly;

    /// <exception cref="DaemonSetupException">The port is unavailable.</exception>
    public TorrentEngineHost(
        DaemonOptions options, ITorrentEngineFactory factory, Clock clock,
        ILogger<TorrentEngineHost>? log = null)
    {
        _log = log ?? NullLogger<TorrentEngineHost>.Instance;
        _dhtStatePath = Path.Combine(options.StateFolder, "dht-nodes");
        _isLoopbackOnly = options.IsLoopbackOnly;
        try
        {
            var share = FileDescriptorBudget.Current.MainEngine;
            Engine = factory.Create(CreateOptions(options, options.TorrentPort, share) with
            {
                LeavesAnnouncingToCaller = true,
                DialsTcp = true,
                Memory = new TorrentMemoryLimits { Time = clock.Time, AlignDelay = clock.GetPollDelay },
                OnUploading = clock.ReportActivity,
                ExternalPort = options.AnnouncedTorrentPort,
                SavedState = options.IsLoopbackOnly ? default
                    : BoundedFileReader.TryRead(_dhtStatePath, MaxDhtStateBytes) ?? [],
            });
        }
        catch (TorrentEngineException e)
        {
            // The engine's own advice, which follows the first sentence, names no setting.
            var cause = e.Message.Split(". ")[0].TrimEnd('.');
            throw new DaemonSetupException(cause, e) { PortSetting = SettingTable.TorrentPort.Name };
        }
    }

    /// <summary>The engine that seeds and fetches this node's replicas.</summary>
    public ITorrentEngine Engine { get; }

    /// <summary>Call once the daemon has started, because a failed start must print nothing but its error.</summary>
    internal void LogEngineVersion()
    {
        if (Engine is LibtorrentEngine)
        {
            LogVersion(LibtorrentEngine.Version);
            if (!LibtorrentEngine.IsPatched && !_isLoopbackOnly) LogUnpatchedEngine();
        }
    }

    /// <summary>Saves the DHT's routing table, a few hundred addresses, for the next start.</summary>
    /// <exception cref="IOException">The disk is full or faulty.</exception>
    internal async Task SaveDhtStateAsync(CancellationToken cancellation) => AtomicFile.Write(
        _dhtStatePath, await Engine.SaveStateAsync(cancellation), UnixFileMode.UserRead | UnixFileMode.UserWrite,
        replace: true);

    /// <summary>Closes the engine. If its disk is unresponsive, cleanup is left to process exit.</summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            await Engine.DisposeAsync().AsTask().WaitAsync(_closeTimeout);
        }
        catch (TimeoutException)
        {
            LogNotClosed();
        }
    }

    /// <summary>Applies <c>network.listen</c> to the daemon's engine or a temporary one.</summary>
    internal static TorrentEngineOptions CreateOptions(
        DaemonOptions options, int port, TorrentEngineFileLimits share) =>
        new()
        {
            Listen = new IPEndPoint(options.BindAddress, port),
            UsesInternet = !options.IsLoopbackOnly,
            FindInterface = options.IsBound ? () => BoundInterfaceFinder.Find(options) : null,
            // The listen sockets confine the DHT, uTP and trackers to an IP version, but not outgoing TCP.
            Blocked = ExcludedIPVersion.ListRanges(options),
            DhtNodes = options.DhtNodes,
            MaxOpenFiles = share.Files,
            MaxConnections = share.Connections,
        };

    [LoggerMessage(3090, LogLevel.Warning,
        "A disk is not responding; stopping without waiting for pending BitTorrent disk operations")]
    private partial void LogNotClosed();

    [LoggerMessage(3092, LogLevel.Warning,
        "This development build uses the system's libtorrent, which any peer may be able to crash. For a real node, " +
        "run `./deploy/build` and use out/weightswarm/weightswarm")]
    private partial void LogUnpatchedEngine();

    [LoggerMessage(3091, LogLevel.Information, "Using libtorrent {Version}")]
    private partial void LogVersion(string version);
}
