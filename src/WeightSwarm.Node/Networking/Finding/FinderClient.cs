using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Finding;

/// <summary>
/// Asks untrusted nodes for a model by name, under a key that is used for nothing else. Every failure of a node is a
/// null result, and every call is bounded in time and size. Thread-safe.
/// </summary>
public sealed class FinderClient(DaemonOptions network, TimeProvider time) : IDisposable
{
    private const int MaxMessageBytes = (FinderProtocol.MaxEntries + 1) * RecordEnvelopeCodec.MaxBytes;

    // The lowest rate, in bytes per second, at which a gateway is given time to fetch a content from a member.
    private const double MinFetchRate = 8_000;

    private static readonly TimeSpan _connectTimeout = TimeSpan.FromSeconds(4), _busyDelay = TimeSpan.FromSeconds(0.5),
        _replyTimeout = TimeSpan.FromSeconds(8);

    private readonly X509Certificate2 _certificate = CreateCertificate(time);

    /// <summary>Awaited with the size of each chunk of a content, to apply a rate limit.</summary>
    public Func<int, CancellationToken, Task>? OnReceived { get; init; }

    /// <summary>Returns a node's entries for a name and optional commit, and where to get their data.</summary>
    public async Task<FinderListing?> ListAsync(
        GrpcChannel holder, string name, string commit, CancellationToken cancellation)
    {
        var query = CreateQuery(name, commit);
        var answer = await CallAsync(
            async (_, token) => await new V1.Finder.FinderClient(holder).ListAsync(query, cancellationToken: token),
            TimeSpan.Zero, cancellation);
        if (answer is not { TorrentPort: > 0 and <= IPEndPoint.MaxPort }) return null;
        var entries = answer.Entries.Take(FinderProtocol.MaxEntries)
            .Where(bytes => bytes.Length <= RecordEnvelopeCodec.MaxBytes)
            .Select(bytes => RecordBodyCodec.ParseEntry(bytes.ToByteArray())).OfType<CatalogueEntry>()
            .Select(entry => FindableModels.Disclose(entry, commit));
        return new([.. entries], new IPEndPoint(IPEndPoint.Parse(holder.Target).Address, (int)answer.TorrentPort))
        {
            GatewayPort = answer.GatewayPort,
            GatewayUrls = answer.GatewayUrls,
        };
    }

    internal static V1.FinderQuery CreateQuery(string name, string commit) =>
        new() { Name = name, Commit = commit, AcceptsGateway = true };

    /// <summary>Returns a content that matches its hash and size limit.</summary>
    public Task<byte[]?> ReadAsync(
        GrpcChannel holder, string name, string commit, AttachedContent content, CancellationToken cancellation)
    {
        var query = CreateQuery(name, commit);
        query.Hash = ByteString.CopyFrom(content.Hash.ToArray());
        var fetchTime = TimeSpan.FromSeconds(Math.Min(content.MaxBytes, CommitAttachment.MaxFileBytes) / MinFetchRate);
        return CallAsync(ReceiveAsync, _replyTimeout + fetchTime, cancellation);

        async Task<byte[]?> ReceiveAsync(CancellationTokenSource timeout, CancellationToken token)
        {
            using var call = new V1.Finder.FinderClient(holder).Read(query, cancellationToken: token);
            using var received = new MemoryStream();
            await foreach (var chunk in call.ResponseStream.ReadAllAsync(token))
            {
                if (received.Length + chunk.Data.Length > content.MaxBytes) return null;
                received.Write(chunk.Data.Span);
                timeout.CancelAfter(Timeout.InfiniteTimeSpan);
                if (OnReceived is not null) await OnReceived(chunk.Data.Length, token);
                // Only a full chunk extends the timeout, so that a node cannot hold a reader by sending single bytes.
                if (chunk.Data.Length < FinderProtocol.ChunkBytes) break;
                timeout.CancelAfter(_replyTimeout);
            }
            var bytes = received.ToArray();
            return Hash256.Compute(bytes) == content.Hash ? bytes : null;
        }
    }

    /// <summary>Creates a channel to a node's gossip port, which connects when it is used.</summary>
    public GrpcChannel Open(IPEndPoint address) => GrpcChannel.ForAddress($"https://{address}", new()
    {
        HttpHandler = new SocketsHttpHandler
        {
            ConnectTimeout = _connectTimeout,
            UseProxy = false,
            AllowAutoRedirect = false,
            // Whatever the node replies, no other address is dialled.
            ConnectCallback = async (_, token) =>
                await new InterfaceBoundConnector(network).ConnectAsync([address.Address], address.Port, token),
            SslOptions = PeerCertificateIdentity.CreateClientOptions(_certificate, _ => true),
        },
        DisposeHttpClient = true,
        MaxReceiveMessageSize = MaxMessageBytes,
        CompressionProviders = [],
    });

    /// <inheritdoc/>
    public void Dispose() => _certificate.Dispose();

    private static X509Certificate2 CreateCertificate(TimeProvider time)
    {
        using var key = NodeKey.Generate();
        return SelfSignedCertificate.Create(key, time);
    }

    private async Task<T?> CallAsync<T>(
        Func<CancellationTokenSource, CancellationToken, Task<T?>> call, TimeSpan fetchTime,
        CancellationToken cancellation)
        where T : class
    {
        using var timeout = new CancellationTokenSource(_replyTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        var limit = _replyTimeout;
        for (var started = time.GetTimestamp(); time.GetElapsedTime(started) < limit;)
        {
            try
            {
                return await call(timeout, either.Token);
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.ResourceExhausted)
            {
                await Task.Delay(_busyDelay, time, cancellation);
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.Aborted)
            {
                // A gateway is still fetching the content.
                limit = fetchTime;
                timeout.CancelAfter(_replyTimeout);
                await Task.Delay(_busyDelay, time, cancellation);
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                // A malformed reply surfaces as any of several exceptions of the HTTP and gRPC libraries.
                break;
            }
        }
        cancellation.ThrowIfCancellationRequested();
        return null;
    }
}
