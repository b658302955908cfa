using System.Net;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Support;

/// <summary>An in-process gRPC server with the daemon's server options.</summary>
internal sealed class GrpcTestHost(WebApplication app) : IAsyncDisposable
{
    private readonly List<GrpcChannel> _channels = [];

    /// <summary>Starts the server; by default it serves unencrypted HTTP/2 on a free loopback port.</summary>
    public static async Task<GrpcTestHost> StartAsync(
        Action<WebApplication> map, Action<KestrelServerOptions>? listen = null, int maxRequestBytes = 4 << 20)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(listen ?? ListenOnLoopback);
        builder.WebHost.UseKestrelHttpsConfiguration();
        builder.Services.AddPlainGrpc(maxRequestBytes);
        var app = builder.Build();
        map(app);
        await app.StartAsync();
        return new GrpcTestHost(app);
    }

    public string Address => app.Urls.Single();

    /// <summary>Creates a channel that is disposed with the host.</summary>
    public GrpcChannel Channel(GrpcChannelOptions options)
    {
        var channel = GrpcChannel.ForAddress(Address, options);
        _channels.Add(channel);
        return channel;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var channel in _channels) channel.Dispose();
        await app.StopAsync(new CancellationToken(canceled: true));
        await app.DisposeAsync();
    }

    private static void ListenOnLoopback(KestrelServerOptions kestrel) =>
        kestrel.Listen(IPAddress.Loopback, 0, listen => listen.Protocols = HttpProtocols.Http2);
}
