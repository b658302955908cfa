using Google.Protobuf;
using Grpc.Core;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Finding;

/// <summary>
/// Answers anyone who asks for a model by name. Whatever is not findable gets the same answer as an unknown name.
/// </summary>
public sealed class FinderService(
    FindableModels models, FinderLimiter limiter, ContentAddressedStore store, Func<AdvertisedEndpoints> endpoints,
    FinderGateway gateway, FinderContentFetcher members, ReachabilityTracker reachability, Clock clock)
    : V1.Finder.FinderBase
{
    private static readonly TimeSpan _chunkTimeout = TimeSpan.FromSeconds(10);

    /// <inheritdoc/>
    public override async Task<V1.FinderAnswer> List(V1.FinderQuery request, ServerCallContext context)
    {
        using var call = await EnterAsync(context);
        var entries = await models.FindAsync(request, context.CancellationToken);
        if (entries.Count == 0) return new V1.FinderAnswer();
        var answer = new V1.FinderAnswer
        {
            Entries = { entries.Select(entry => RecordBodyCodec.MapBoundedEntry(entry).ToByteString()) },
            TorrentPort = (uint)endpoints().OutsidePorts.Torrent,
        };
        if (gateway.IsOn) gateway.AddTo(answer);
        await limiter.SendAsync(answer.CalculateSize(), isAttached: false, context.CancellationToken);
        return answer;
    }

    /// <inheritdoc/>
    public override async Task Read(
        V1.FinderQuery request, IServerStreamWriter<V1.FinderChunk> responseStream, ServerCallContext context)
    {
        using var call = await EnterAsync(context);
        if (!ModelName.IsCommit(request.Commit) || !Hash256.TryRead(request.Hash.Span, out var hash)) throw NotFound();
        var entries = await models.FindAsync(request, context.CancellationToken);
        if (gateway.IsOn)
        {
            await members.FetchAsync(entries, hash, context.CancellationToken);
            // A manifest that has just arrived may list a declined file.
            entries = await models.FindAsync(request, context.CancellationToken);
        }
        var isAttached = !entries.Exists(entry => PeerMetadataServer.IsTorrentMetadata(entry, hash));
        if (isAttached && !entries.SelectMany(store.Attachments.ListStored).Contains(hash)) throw NotFound();
        // This also replaces a lost file from a donated disk.
        if (store.GetSize(hash) is null) throw NotFound();
        try
        {
            // The caller checks the hash. Checking it here would let a short request cost a long read.
            using var file = File.OpenRead(store.GetPath(hash));
            var buffer = new byte[FinderProtocol.ChunkBytes];
            while (models.IsOpen && file.ReadAtLeast(buffer, buffer.Length, false) is > 0 and var read)
            {
                await limiter.SendAsync(read, isAttached, context.CancellationToken);
                using var timeout = new CancellationTokenSource(_chunkTimeout, clock.Time);
                await responseStream.WriteAsync(new() { Data = ByteString.CopyFrom(buffer, 0, read) }, timeout.Token);
            }
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            throw NotFound();
        }
    }

    private static RpcException NotFound() => new(new Status(StatusCode.NotFound, "no such content"));

    private Task<IDisposable> EnterAsync(ServerCallContext context)
    {
        var caller = GossipServer.GetCaller(context).Address;
        reachability.OnCaller(caller);
        return limiter.EnterAsync(caller);
    }
}
