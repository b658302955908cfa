using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Torrent;

namespace WeightSwarm.Platform.Runtime;

/// <summary>Creates Kestrel's <see cref="InterfaceBoundListener"/> for a port that other machines use.</summary>
/// <param name="options">The daemon's options.</param>
/// <param name="isLan">Whether the port is for the local network. Only then may replies use another interface.</param>
public sealed class InterfaceBoundListenerFactory(DaemonOptions options, bool isLan)
    : IConnectionListenerFactory, IConnectionListenerFactorySelector
{
    /// <summary>Maximum number of received but unread bytes to buffer for one connection.</summary>
    public int ReadBufferBytes { get; init; } = 1 << 20;

    /// <inheritdoc/>
    public bool CanBind(EndPoint endpoint) =>
        endpoint is IPEndPoint { Address: var address } && address.Equals(options.BindAddress);

    /// <inheritdoc/>
    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new(new InterfaceBoundListener(options, ((IPEndPoint)endpoint).Port, isLan, ReadBufferBytes));
}

/// <summary>
/// Accepts connections on <see cref="DaemonOptions.LocalAddress"/> and on the network interface that the daemon is
/// restricted to. That interface may be missing at startup, and may come back with different addresses. An
/// unrestricted daemon listens as Kestrel would. Every connection is a <see cref="MeteredSocket"/>.
/// </summary>
internal sealed class InterfaceBoundListener : IConnectionListener
{
    private const int Backlog = 512;

    private static readonly TimeSpan _pollInterval = TimeSpan.FromSeconds(2),
        _acceptRetryDelay = TimeSpan.FromMilliseconds(100);

    private readonly SocketConnectionContextFactory _contexts;
    private readonly Channel<Socket> _accepted = Channel.CreateBounded<Socket>(1);
    private readonly Lock _lock = new();
    private readonly List<Socket> _outside = [];
    private readonly DaemonOptions _options;
    private readonly bool _isLan;
    private readonly int _port;
    private readonly Socket _local;
    private readonly Timer? _timer;
    private BoundNetworkInterface? _current;
    private bool _isClosed;

    /// <exception cref="AddressInUseException">The port is in use.</exception>
    public InterfaceBoundListener(DaemonOptions options, int port, bool isLan, int readBufferBytes)
    {
        _contexts = new SocketConnectionContextFactory(
            new SocketConnectionFactoryOptions { MaxReadBufferSize = readBufferBytes }, NullLogger.Instance);
        (_options, _isLan, _port) = (options, isLan, port);
        if (port == 0 && options.IsBound) _port = FindFreePort();
        EndPoint = new IPEndPoint(options.BindAddress, _port);
        try
        {
            if (!options.IsBound)
            {
                _local = Open(options.BindAddress, device: null);
                EndPoint = _local.LocalEndPoint!;
                return;
            }
            _local = Open(options.LocalAddress, device: null);
            Update();
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            _local?.Dispose();
            CloseOutside();
            throw new AddressInUseException(e.Message, e);
        }
        _timer = new Timer(_ => Poll(), null, _pollInterval, _pollInterval);
    }

    public EndPoint EndPoint { get; }

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        await foreach (var socket in _accepted.Reader.ReadAllAsync(cancellationToken))
        {
            try
            {
                socket.NoDelay = true;
                return _contexts.Create(socket);
            }
            catch (SocketException)
            {
                // The client has already reset the connection.
                socket.Dispose();
            }
        }
        return null;
    }

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        lock (_lock)
        {
            _isClosed = true;
            _local.Dispose();
            CloseOutside();
        }
        _accepted.Writer.TryComplete();
        return _timer?.DisposeAsync() ?? ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        await UnbindAsync();
        while (_accepted.Reader.TryRead(out var socket)) socket.Dispose();
        _contexts.Dispose();
    }

    private static int FindFreePort()
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any, 0));
        return ((IPEndPoint)socket.LocalEndPoint!).Port;
    }

    private void Poll()
    {
        try
        {
            lock (_lock)
                if (!_isClosed)
                    Update();
        }
        catch (SocketException)
        {
            // The interface changed again, or another program has the port. The next poll retries.
        }
    }

    private void Update()
    {
        var found = BoundInterfaceFinder.Find(_options);
        if (found is not null && found == _current) return;
        CloseOutside();
        if (found is null) return;
        foreach (var address in found.Addresses)
            _outside.Add(Open(address, !_isLan && !found.IsLoopback ? found.Name : null));
        _current = found;
    }

    private void CloseOutside()
    {
        foreach (var socket in _outside) socket.Dispose();
        _outside.Clear();
        _current = null;
    }

    private Socket Open(IPAddress address, string? device)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            // Accepted connections inherit the restriction.
            if (device is not null) LocalNetworkInterface.TryRestrict(socket, device);
            if (address.Equals(IPAddress.IPv6Any)) socket.DualMode = true;
            socket.Bind(new IPEndPoint(address, _port));
            socket.Listen(Backlog);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
        _ = AcceptUntilClosedAsync(socket);
        return socket;
    }

    private async Task AcceptUntilClosedAsync(Socket listener)
    {
        while (true)
        {
            MeteredSocket? socket = null;
            try
            {
                socket = new MeteredSocket(listener.AddressFamily) { IsLan = _isLan };
                await listener.AcceptAsync(socket);
                socket.StartCounting(((IPEndPoint)socket.RemoteEndPoint!).Address);
                await _accepted.Writer.WriteAsync(socket);
            }
            catch (Exception e) when (e is ObjectDisposedException or ChannelClosedException)
            {
                socket?.Dispose();
                return;
            }
            catch (SocketException)
            {
                socket?.Dispose();
                // Out of descriptors, or the listener was closed, which the next call reports.
                await Task.Delay(_acceptRetryDelay);
            }
        }
    }
}
