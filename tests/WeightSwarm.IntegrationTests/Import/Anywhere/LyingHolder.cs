using System.Collections.Concurrent;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.Networking.Finding;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.IntegrationTests.Import.Anywhere;

/// <summary>Answers searches with one entry and the given contents, on a Unix socket.</summary>
internal sealed class LyingHolder(string socket, CatalogueEntry entry, byte[][] contents) : KestrelHostedService("liar")
{
    private readonly ConcurrentBag<Hash256> _requested = [];

    /// <summary>Replaces the sending of every content.</summary>
    public Func<IServerStreamWriter<V1.FinderChunk>, CancellationToken, Task>? Send { get; init; }

    public IReadOnlyCollection<Hash256> Requested => _requested;

    protected override void Listen(KestrelServerOptions kestrel)
    {
        using var key = NodeKey.Generate();
        kestrel.ListenUnixSocket(socket, at => at.UseHttps(SelfSignedCertificate.Create(key, TimeProvider.System)));
    }

    protected override void AddServices(IServiceCollection services) =>
        services.AddGrpcServices(V1.Finder.BindService(new Service(this, entry, contents))).AddPlainGrpc(1 << 20);

    protected override void Map(WebApplication app) => app.MapGrpcService<GrpcMethodRegistration>();

    private sealed class Service(LyingHolder holder, CatalogueEntry entry, byte[][] contents) : V1.Finder.FinderBase
    {
        public override Task<V1.FinderAnswer> List(V1.FinderQuery request, ServerCallContext context) =>
            Task.FromResult(new V1.FinderAnswer
            {
                Entries = { ByteString.CopyFromUtf8("not an entry"), RecordBodyCodec.MapEntry(entry).ToByteString() },
                TorrentPort = 6891,
            });

        public override async Task Read(
            V1.FinderQuery request, IServerStreamWriter<V1.FinderChunk> responseStream, ServerCallContext context)
        {
            var hash = new Hash256(request.Hash.Span);
            holder._requested.Add(hash);
            if (holder.Send is { } send) await send(responseStream, context.CancellationToken);
            foreach (var chunk in contents.First(one => Hash256.Compute(one) == hash).Chunk(FinderProtocol.ChunkBytes))
                await responseStream.WriteAsync(new() { Data = ByteString.CopyFrom(chunk) });
        }
    }
}
