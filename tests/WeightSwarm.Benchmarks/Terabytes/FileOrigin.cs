using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace WeightSwarm.Benchmarks.Terabytes;

/// <summary>An HTTP server on loopback that serves the files below a folder, as the origin of models.</summary>
internal sealed class FileOrigin(WebApplication server, string root) : IAsyncDisposable
{
    public static async Task<FileOrigin> StartAsync(string root)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Services.AddSingleton<IHostLifetime, PassiveLifetime>();
        var server = builder.Build();
        server.Run(context =>
        {
            var path = Path.Join(root, context.Request.Path.Value);
            var result = path.EndsWith(".dat", StringComparison.Ordinal) && File.Exists(path)
                ? Results.File(path, enableRangeProcessing: true) : Results.NotFound();
            return result.ExecuteAsync(context);
        });
        await server.StartAsync();
        return new FileOrigin(server, root);
    }

    /// <summary>Returns the base URL of the files in a folder below the root.</summary>
    public string GetUrl(string folder) => $"{server.Urls.Single()}/{Path.GetRelativePath(root, folder)}/";

    public ValueTask DisposeAsync() => server.DisposeAsync();

    /// <summary>Replaces the default lifetime, which would keep Ctrl+C from ending the benchmark.</summary>
    private sealed class PassiveLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
