using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Import.Sites;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>Serves a signed site below /archive/, whose claims, key and date a test can change.</summary>
internal sealed class MirroredSite : IAsyncDisposable
{
    private readonly WebApplication _app;
    private readonly ConcurrentDictionary<string, byte[]> _files = new();
    private readonly NodeKey _key = NodeKey.Generate();
    private long _updatedMs = 1_000;
    private int _catalogueReads;

    private MirroredSite()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseKestrel(static kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Logging.ClearProviders();
        _app = builder.Build();
        _app.Run(HandleAsync);
    }

    public string Url => $"{_app.Urls.Single()}/archive/";

    public List<SiteModel> Models { get; } = [];

    public List<string> Seeders { get; } = [];

    public int CatalogueReads => _catalogueReads;

    public static async Task<MirroredSite> StartAsync()
    {
        var site = new MirroredSite();
        await site._app.StartAsync();
        return site;
    }

    /// <summary>Reads the entries in a node's donated folder, with their metadata folders.</summary>
    public static List<(CatalogueEntry Entry, string Folder)> ReadDonation(Swarm swarm, int node = 0) =>
    [
        .. Directory.GetFiles(swarm.GetDonation(node), RecoveryMetadataFiles.Entry, SearchOption.AllDirectories)
            .Select(path => (RecordBodyCodec.ParseEntry(File.ReadAllBytes(path))!, Path.GetDirectoryName(path)!)),
    ];

    /// <summary>Lists the models in the first node's donated folder, with that node as the seeder.</summary>
    public void Publish(Swarm swarm)
    {
        foreach (var (entry, folder) in ReadDonation(swarm))
        {
            Models.Add(new(entry));
            foreach (var name in new[] { SiteLayout.Torrent, SiteLayout.Manifest, SiteLayout.Proof })
                if (File.Exists(Path.Combine(folder, name)))
                    Put(entry, name, File.ReadAllBytes(Path.Combine(folder, name)));
        }
        Seeders.Add($"127.0.0.1:{swarm[0].TorrentPort}");
        Publish();
    }

    public void Put(CatalogueEntry entry, string name, byte[] bytes) =>
        _files[SiteLayout.GetPath(entry.ModelId, name)] = bytes;

    public void Publish(NodeKey? key = null, long? updatedMs = null) => _files[SiteLayout.Catalogue] =
        SiteCatalogueCodec.Write(new("test", updatedMs ?? ++_updatedMs, Models) { Seeders = Seeders }, key ?? _key);

    /// <summary>Serves the files that <c>publish</c> wrote. The catalogue changes last, as on a real site.</summary>
    public void Serve(string folder)
    {
        var paths = Directory.GetFiles(folder, "*", SearchOption.AllDirectories)
            .Select(path => Path.GetRelativePath(folder, path));
        foreach (var path in paths.OrderBy(path => path == SiteLayout.Catalogue))
            _files[path] = File.ReadAllBytes(Path.Combine(folder, path));
    }

    public void Disappear() => _files.Clear();

    public ValueTask DisposeAsync()
    {
        _key.Dispose();
        return _app.DisposeAsync();
    }

    private async Task HandleAsync(HttpContext context)
    {
        var path = context.Request.Path.Value!.Replace("/archive/", "", StringComparison.Ordinal);
        if (!_files.TryGetValue(path, out var bytes))
        {
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }
        context.Response.Headers.ETag = $"\"{Hash256.Compute(bytes)}\"";
        if (HttpMethods.IsHead(context.Request.Method)) return;
        if (path == SiteLayout.Catalogue) Interlocked.Increment(ref _catalogueReads);
        await context.Response.Body.WriteAsync(bytes);
    }
}
