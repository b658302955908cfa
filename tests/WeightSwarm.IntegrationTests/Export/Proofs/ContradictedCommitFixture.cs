using System.Net;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.IntegrationTests.Node.FaultInjection;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Torrent;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Core.Content.Provenance;

namespace WeightSwarm.IntegrationTests.Export.Proofs;

/// <summary>A commit with its real proof, and the text that is preserved for one of its paths.</summary>
internal sealed record PreservedCommit(ModelCommit Commit, string Path, string Text, byte[] Proof);

/// <summary>
/// A restarted holder of commits that each have one questionable file, a gateway without copies, a shelf and a site.
/// </summary>
public sealed class ContradictedCommitFixture : IAsyncLifetime
{
    internal const string GoodFile = "notes.txt";

    private readonly int _gatewayPort = ExternalProgram.FindFreePort();
    private IServiceProvider _services = null!;
    private WebApplication? _host;

    internal Swarm Swarm { get; } = new();
    internal Dictionary<string, PreservedCommit> Commits { get; } = [];
    internal string Shelf => Swarm.At("shelf");
    internal string Endpoint => $"http://127.0.0.1:{Swarm[0].HttpPort}";
    internal string Gateway => $"http://127.0.0.1:{_gatewayPort}";
    internal string Site => $"{_host!.Urls.Single()}/site/";

    public async ValueTask InitializeAsync()
    {
        await using (var founder = await InProcessDaemon.StartAsync(Swarm.At("n0"), replace: CaptureServices))
        {
            await founder.AskAsync("network", "create", "x", "--pace", "drill", "--copies", "1", "--domains", "node");
            var pointer = Encoding.ASCII.GetString(GitObject.CreateLfsPointer(Hash256.Compute("model.bin"u8), 9000));
            await AddAsync(founder, "genuine", "modeling.py", "original");
            await AddAsync(founder, "changed", "modeling.py", "tampered");
            await AddAsync(founder, "emptied", "modeling.py", "");
            await AddAsync(founder, "extra", "extra.py", "tampered");
            await AddAsync(founder, "pointer", "model.bin", pointer);
            await AddAsync(founder, "unreachable", "modeling.py", "tampered");
            await AttachAsync(founder, "attached-changed", "modeling.py", "tampered");
            await AttachAsync(founder, "attached-extra", "extra.py", "tampered");
            // The commit has changed this file, but the torrent's old one is listed.
            await AttachAsync(founder, "attached-stale", "modeling.py", "original");
        }
        await Swarm.AddNodesAsync(1);
        await Swarm.AddNodesAsync(1, new DaemonStart { Options = ["--gateway-port", $"{_gatewayPort}"] });
        await Swarm.JoinAsync([Swarm[1]]);
        foreach (var commit in Commits.Values)
        {
            var id = commit.Commit.ExactName;
            await Swarm.WaitForCopyCountAsync(Swarm[1], commit.Commit.Model, 1);
            await Swarm.UntilAsync(async () => (await Swarm[1].RunAsync("show", id)).ExitCode == 0, id);
        }
        await Swarm[0].AskAsync("restore", "--archive", "--all", Shelf);
        await Swarm[0].AskAsync("publish", Swarm.At("site"), "--seeder", $"127.0.0.1:{Swarm[0].TorrentPort}");

        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { WebRootPath = Swarm.At() });
        builder.WebHost.UseKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Logging.ClearProviders();
        _host = builder.Build();
        _host.UseStaticFiles(new StaticFileOptions { ServeUnknownFileTypes = true });
        await _host.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_host is not null) await _host.DisposeAsync();
        await Swarm.DisposeAsync();
    }

    private static TestRepository CreateRepository(string name, string code) =>
        new TestRepository().AddFile(GoodFile, name).AddFile("modeling.py", code).AddLfsFile("model.bin", 9000);

    private void CaptureServices(IServiceCollection services) => services.AddSingleton(provider =>
    {
        _services = provider;
        return TimeProvider.System;
    });

    private async Task AddAsync(InProcessDaemon founder, string name, string path, string text)
    {
        var (repository, folder) = (CreateRepository(name, "original"), Swarm.At(name));
        Directory.CreateDirectory(folder);
        await File.WriteAllTextAsync(Path.Combine(folder, GoodFile), name);
        await File.WriteAllTextAsync(Path.Combine(folder, path), text);
        await founder.AskAsync(
            "add", folder, "--name", $"org/{name}", "--revision", repository.Revision, "--licence", "MIT", "--force");

        var (store, proof) = (_services.GetRequiredService<NodeStore>(), repository.BuildProof().ToBytes());
        if (name != "unreachable") store.Content.Put(proof);
        var entry = store.Entries.List().Single(one => one.Model == $"org/{name}");
        entry = entry with { ProofHash = Hash256.Compute(proof) };
        store.Entries.Save(entry);
        await _services.GetRequiredService<CatalogueService>().WriteMirroredAsync(entry, [], default);
        Commits[name] = new(entry.FirstCommit, path, text, proof);
    }

    private async Task AttachAsync(InProcessDaemon founder, string name, string path, string text)
    {
        await AddAsync(founder, name, "modeling.py", "original");
        var (entry, store) = (Commits[name].Commit.Entry, _services.GetRequiredService<NodeStore>().Content);
        var (repository, hash) = (CreateRepository(name, "corrected"), store.Put(Encoding.ASCII.GetBytes(text)));
        var torrent = Manifest.Parse(store.Read(entry.ManifestHash).Bytes).Manifest!.Files;
        var file = torrent.FirstOrDefault(one => one.Sha256 == hash, new(path, text.Length, hash, hash));
        var manifest = Manifest.FromFiles([file, torrent.Single(one => one.Path == GoodFile)]);
        var (proof, nowMs) =
            (repository.BuildProof().ToBytes(), TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds());
        var commit = new CommitAttachment(
            entry.Model, repository.Revision, store.Put(manifest.ToBytes().Span), manifest.Bytes, 2, nowMs)
        {
            ProofHash = store.Put(proof),
            Aliases = ModelAliases.Create([new GitRef(GitRef.Main, IsTag: false, nowMs)], []),
        };
        await _services.GetRequiredService<CommitCurator>().AttachAsync(entry, commit, default);
        Commits[name] = new(new ModelCommit(entry, commit), path, text, proof);
    }
}
