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

    /// <summary>The daemon's option that selects the port, for error messages.</summary>
    protected virtual string PortOption => $"--{name}-port";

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

    /// <summary>Explains a failure to listen, other than a port in use; null if it is unexpected.</summary>
    protected virtual string? ExplainBindFailure(SocketException error) => null;

    /// <summary>Called once the server is listening.</summary>
    protected virtual void OnStarted()
    {
    }

    /// <inheritdoc/>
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
        catch (IOException e) when (e.InnerException is AddressInUseException)
        {
            throw new DaemonSetupException(
                $"the {name} port is in use ({e.Message}); stop the program that uses it, or choose another with " +
                PortOption);
        }
        catch (SocketException e) when (ExplainBindFailure(e) is { } explanation)
        {
            throw new DaemonSetupException(explanation, e);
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
        GC.SuppressFinalize(this);
    }
}
