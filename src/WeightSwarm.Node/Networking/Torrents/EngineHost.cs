using System.Net;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>Makes engines: the daemon's own, and one of its own for each restore.</summary>
internal interface IEngineFactory
{
    /// <summary>An engine that listens there.</summary>
    /// <exception cref="TorrentEngineException">The address is in use, or not this machine's.</exception>
    ITorrentEngine Create(TorrentEngineOptions options);
}

/// <summary>libtorrent's engines.</summary>
internal sealed class LibtorrentFactory : IEngineFactory
{
    /// <inheritdoc/>
    public ITorrentEngine Create(TorrentEngineOptions options) => LibtorrentEngine.Create(options);
}

/// <summary>The daemon's engine, open from the start of the daemon to its end.</summary>
internal sealed partial class EngineHost : IAsyncDisposable
{
    private static readonly TimeSpan _closesWithin = TimeSpan.FromSeconds(8);

    private readonly ILogger _log;

    /// <summary>Opens the engine.</summary>
    /// <exception cref="SetupException">The port cannot be had.</exception>
    public EngineHost(DaemonOptions options, IEngineFactory factory, ILogger<EngineHost>? log = null)
    {
        _log = log ?? NullLogger<EngineHost>.Instance;
        try
        {
            Engine = factory.Create(OptionsFor(options, options.TorrentPort) with
            {
                AnnouncesWhenAsked = true,
                SavedState = options.StaysOnLoopback ? default : DhtFile.Load(options.StateFolder),
            });
        }
        catch (TorrentEngineException e)
        {
            throw new SetupException($"{e.Message}; choose another port with --torrent-port", e);
        }
    }

    /// <summary>The engine.</summary>
    public ITorrentEngine Engine { get; }

    /// <summary>How every engine of a daemon is set up; on loopback nothing leaves the machine.</summary>
    /// <param name="options">Of the daemon.</param>
    /// <param name="port">Of this engine; 0: any free one.</param>
    public static TorrentEngineOptions OptionsFor(DaemonOptions options, int port) =>
        OptionsFor(new IPEndPoint(options.BindAddress, port)) with { DhtNodes = options.DhtNodes };

    /// <summary>The same, with the DHT's usual entrances.</summary>
    public static TorrentEngineOptions OptionsFor(IPEndPoint listen) => new()
    {
        Listen = listen,
        TouchesTheInternet = !IPAddress.IsLoopback(listen.Address),
    };

    /// <summary>Takes a torrent out of the engine; answers whether the engine has let go of its files in time. A disk
    /// that does not answer keeps them open.</summary>
    public async Task<bool> RemoveAsync(string key, TimeSpan patience, CancellationToken cancellation)
    {
        try
        {
            await Engine.RemoveAsync(key, cancellation).WaitAsync(patience, cancellation);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    /// <summary>Closes the engine. One whose disk does not answer is left to the end of the process.</summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            await Engine.DisposeAsync().AsTask().WaitAsync(_closesWithin);
        }
        catch (TimeoutException)
        {
            LogNotClosed();
        }
    }

    [LoggerMessage(3090, LogLevel.Warning,
        "A disk does not answer: the daemon ends without waiting for what BitTorrent still wants of it")]
    private partial void LogNotClosed();
}
