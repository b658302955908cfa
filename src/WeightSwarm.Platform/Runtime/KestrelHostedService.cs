using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace WeightSwarm.Platform.Runtime;

/// <summary>
/// Base class for a Kestrel server with its own service container. Gossip, the control API and the local HTTP server
/// each have one, so a request to one port can never reach the services of another.
/// </summary>
public abstract class KestrelHostedService(string name) : IHostedService, IAsyncDisposable
{
    private WebApplication? _app;

    /// <summary>The bound TCP port; 0 before the server starts and for a Unix socket.</summary>
    public int Port { get; private set; }

    /// <summary>The name of the setting that selects the port, if there is such a setting.</summary>
    protected virtual string PortSetting => $"network.{name}-port";

    /// <summary>Chooses the server's addresses and limits.</summary>
    protected abstract void Listen(KestrelServerOptions kestrel);

    /// <summary>Registers services that are private to this listener.</summary>
    protected virtual void AddServices(IServiceCollection services)
    {
    }

    /// <summary>Lets a subclass add middleware that must run before routing, such as authentication.</summary>
    protected virtual void PrepareRouting(WebApplication app)
    {
    }

    /// <summary>Adds the server's routes and middleware.</summary>
    protected abstract void Map(WebApplication app);

    /// <summary>Called once the server is listening.</summary>
    protected virtual void OnStarted()
    {
    }

    /// <summary>Builds the server and starts to listen.</summary>
    /// <exception cref="DaemonSetupException">The port cannot be opened.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MinRequestBodyDataRate = null;
            kestrel.Limits.MinResponseDataRate = null;
            Listen(kestrel);
        });
        builder.WebHost.UseKestrelHttpsConfiguration();
        builder.Services.AddRoutingCore();
        AddServices(builder.Services);
        builder.Services.Configure<HostOptions>(o => o.ShutdownTimeout = TimeSpan.FromSeconds(2));
        _app = builder.Build();
        PrepareRouting(_app);
        _app.UseRouting();
        Map(_app);
        try
        {
            await _app.StartAsync(cancellationToken);
        }
        catch (Exception e) when (e is SocketException or IOException { InnerException: AddressInUseException })
        {
            throw new DaemonSetupException($"the {name} port {ExplainBindFailure(e)}", e) { PortSetting = PortSetting };
        }
        Port = _app.Urls.Select(url => Uri.TryCreate(url, UriKind.Absolute, out var uri) ? uri.Port : 0)
            .FirstOrDefault(port => port > 0);
        OnStarted();
    }

    /// <inheritdoc/>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        if (_app is not null) await _app.StopAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_app is not null) await _app.DisposeAsync();
        _app = null;
        GC.SuppressFinalize(this);
    }

    private static string ExplainBindFailure(Exception error) => error switch
    {
        SocketException { SocketErrorCode: SocketError.AccessDenied } =>
            "is not permitted to the daemon, which needs a privilege for a port below 1024",
        SocketException { SocketErrorCode: SocketError.AddressNotAvailable } =>
            "is on an address that this machine does not have now",
        SocketException => $"cannot be opened: {error.Message}",
        _ => "is in use by another program",
    };
}
