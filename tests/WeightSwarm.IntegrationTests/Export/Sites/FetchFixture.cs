using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Sites;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Export.Sites;

/// <summary>A node that seeds a proved model whose hub has gone, and an unproved one, with sites for them.</summary>
public sealed class FetchFixture : IAsyncLifetime
{
    internal const string Proved = "org/proved", Plain = "org/plain";

    private WebApplication? _host;
    private int _sites;

    internal Swarm Swarm { get; private set; } = null!;
    internal string Seeder => $"127.0.0.1:{Swarm[0].TorrentPort}";
    internal string HostUrl => _host!.Urls.Single() + "/";

    /// <summary>A shelf copy of both models.</summary>
    internal string Shelf => Swarm.At("shelf");

    public async ValueTask InitializeAsync()
    {
        Swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        await Swarm.DonateAsync(0, "100MB");
        var repository = new HubRepository(
            Proved, ModelFolder.Create(Swarm.At("hub"), seed: 1, shards: 2, 5 * ModelFolder.MiB + 77));
        await using (var hub = await HubUnderTest.StartAsync(repository))
            await Swarm[0].AskAsync("add", Proved, "--hub", hub.Url, "--licence", "MIT");
        await Swarm.AddAsync(0, ModelFolder.Create(Swarm.At("plain"), seed: 2, shards: 3, ModelFolder.MiB + 77), Plain);
        await Swarm[0].AskAsync("restore", "--archive", "--all", Shelf);
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { WebRootPath = Swarm.At() });
        builder.WebHost.UseKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Logging.ClearProviders();
        _host = builder.Build();
        _host.UseStaticFiles(new StaticFileOptions
        {
            ServeUnknownFileTypes = true,
            // As an object store does with files that were uploaded compressed.
            OnPrepareResponse = sent =>
            {
                if (sent.Context.Request.Path.Value!.Split('/')[1].EndsWith("-gzip", StringComparison.Ordinal))
                    sent.Context.Response.Headers.ContentEncoding = "gzip";
            },
        });
        await _host.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _host!.DisposeAsync();
        await Swarm.DisposeAsync();
    }

    internal ModelContent Load(string name) => DonatedDiskModelFinder.FindModels([Shelf], _ => { }, default)
        .Single(model => model.Entries[0].Model == name).Load().Content!;

    /// <summary>Returns the folder of a model's files on a shelf.</summary>
    internal string GetFiles(string name, string? shelf = null) =>
        Path.Combine(shelf ?? Shelf, "models", $"{Load(name).Entry.ModelId}", Load(name).Metainfo.Name);

    /// <summary>Writes a site with a new key, and returns its URL and folder. By default lists both models.</summary>
    internal (string Url, string Folder) Publish(
        CatalogueEntry? only = null, bool listsSeeder = true, params string[] gateways)
    {
        var name = $"site{++_sites}";
        CatalogueEntry[] entries = only is null ? [Load(Proved).Entry, Load(Plain).Entry] : [only];
        foreach (var id in entries.Select(entry => $"{entry.ModelId}"))
        {
            var folder = Directory.CreateDirectory(Swarm.At(name, "models", id)).FullName;
            foreach (var file in Directory.GetFiles(Path.Combine(Shelf, "models", id, "recovery")))
                File.Copy(file, Path.Combine(folder, Path.GetFileName(file)));
        }
        using var key = NodeKey.LoadOrCreate(Swarm.At($"{name}.key"));
        var models = entries.Select(entry => new SiteModel(entry) { Health = "safe", Copies = 1, Target = 1 });
        var catalogue = new SiteCatalogue("test", 1_700_000_000_000, [.. models])
        {
            Seeders = listsSeeder ? [Seeder] : [],
            Gateways = [.. gateways.Select(url => GatewayUrl.Parse(url, out _)!)],
        };
        File.WriteAllBytes(Swarm.At(name, SiteLayout.Catalogue), SiteCatalogueCodec.Write(catalogue, key));
        return ($"{HostUrl}{name}/", Swarm.At(name));
    }

    /// <summary>Copies a model to where a gateway would serve it. Returns the gateway's URL and the files.</summary>
    internal async Task<(string Url, string Files)> CreateGatewayAsync(string model)
    {
        var (name, content) = ($"gateway{++_sites}", Load(model));
        var folder = Directory.CreateDirectory(Swarm.At(name, "seed", $"{content.Entry.ModelId}")).FullName;
        (await RunResult.RunAsync("cp", ["-r", GetFiles(model), folder])).Succeeded();
        return (HostUrl + name, Path.Combine(folder, content.Metainfo.Name));
    }

    /// <summary>Runs a command with <c>--json</c>, and without a daemon or a home folder.</summary>
    internal Task<RunResult> RunAsync(params string[] command) => RunResult.RunAsync(
        "env", ["-u", "HOME", ProgramUnderTest.Path, "--json", "--state", Swarm.At("no-state"), .. command]);
}
