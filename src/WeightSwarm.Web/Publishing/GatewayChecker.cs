using System.Collections.Concurrent;
using System.Net.Http.Headers;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Export.Gateway;
using WeightSwarm.Import.Sites;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Web.Publishing;

/// <summary>Asks a site's gateways, as a visitor would, which models they serve and whether they work.</summary>
internal sealed class GatewayChecker(
    GatewayPolicy ownPolicy, NodeStore store, WorkPauseGate pause, DaemonOptions options, Clock clock)
{
    private const int MaxListBytes = 16 << 20;
    private const long NewModelMs = 10_000;

    // A withdrawal waits for the list.
    private static readonly TimeSpan _listTimeout = TimeSpan.FromSeconds(4), _testTimeout = TimeSpan.FromSeconds(15),
        _gossipTime = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<GatewayUrl, (EntityTagHeaderValue? Tag, HashSet<Hash256> Ids)> _lists = new();
    private readonly ConcurrentDictionary<GatewayUrl, HashSet<Hash256>> _unserved = new();

    /// <summary>Returns the gateways that are not known to refuse a model.</summary>
    public List<GatewayUrl> SelectServing(IEnumerable<GatewayUrl> gateways, CatalogueEntry entry) =>
        [.. gateways.Where(gateway => _unserved.GetValueOrDefault(gateway)?.Contains(entry.ModelId) != true)];

    /// <summary>Learns which models each gateway refuses. For one that does not say, the last answer stands.</summary>
    public Task RefreshAsync(IReadOnlyList<GatewayUrl> gateways, SwarmSnapshot snapshot, CancellationToken cancellation)
    {
        return Task.WhenAll(gateways.Select(RefreshOneAsync));

        async Task RefreshOneAsync(GatewayUrl gateway)
        {
            var models = snapshot.View!.Models;
            var served = await FetchListAsync(gateway, cancellation);
            var recent = models.Where(model => Math.Abs(clock.Now.UnixMs - model.AddedMs) < NewModelMs);
            if (served is not null && !served.IsSupersetOf(ListIds(recent)))
            {
                await Task.Delay(_gossipTime, clock.Time, cancellation);
                served = await FetchListAsync(gateway, cancellation) ?? served;
            }
            // A server cannot always reach its own public address.
            if (gateways.Count == 1 && options.GatewayPort != 0 && !_lists.ContainsKey(gateway))
                served = [.. ListIds(ownPolicy.SelectModels(snapshot))];
            if (served is not null) _unserved[gateway] = [.. ListIds(models).Except(served)];
        }
    }

    /// <summary>Names the models that no gateway serves, with a remedy; null if there are none.</summary>
    public string? DescribeUnserved(IReadOnlyList<GatewayUrl> gateways, SwarmSnapshot snapshot)
    {
        var names = snapshot.View!.Models.Where(model => SelectServing(gateways, model.Entry).Count == 0)
            .Select(model => model.Entry.ShortName).Distinct().ToList();
        if (gateways.Count == 0 || names.Count == 0) return null;
        return $"no listed gateway serves {Plural.Format(names.Count, "model")}, which visitors therefore cannot get " +
            $"with a browser or hf: {SentenceFormatter.JoinFirst(names)}. Check `weightswarm declined` and " +
            "`weightswarm network` on the gateway";
    }

    /// <summary>Downloads one byte of a model. Returns the problem and its remedy; null if there is none.</summary>
    public async Task<string?> TestAsync(GatewayUrl gateway, SwarmSnapshot snapshot, CancellationToken cancellation)
    {
        var entries = snapshot.View!.Models.Select(model => model.Entry).ToList();
        var served = entries.FindAll(entry => SelectServing([gateway], entry).Count > 0);
        if (entries.Count > 0 && served.Count == 0)
            return $"the gateway {gateway} serves none of this network's models, so it was not tested";
        var file = served.Where(entry => ModelSourceFinder.GetSlicesWithoutSource(snapshot, entry.ModelId).IsEmpty)
            .Select(entry => FindSmallestFile(gateway, entry)).FirstOrDefault(url => url is not null);
        using var request = new HttpRequestMessage(HttpMethod.Get, file ?? new Uri($"{gateway}/api/models?limit=1"));
        request.Headers.Range = new RangeHeaderValue(0, 0);
        var problem = await SendAsync(request, _testTimeout, CheckAsync, cancellation);
        return problem is null ? null
            : $"a test download from the gateway {gateway} failed: {problem}. Check the URL, any proxy or firewall " +
                "in front of it, and `weightswarm status` on its node";

        async Task<string?> CheckAsync(HttpResponseMessage response, CancellationToken timeout)
        {
            if (!response.IsSuccessStatusCode) return DescribeError(response);
            var isGateway = file is null ? response.Content.Headers.ContentType?.MediaType == "application/json"
                : response.Headers.Contains("X-Repo-Commit");
            if (!isGateway) return "another kind of server answers there";
            await using var body = await response.Content.ReadAsStreamAsync(timeout);
            await body.ReadExactlyAsync(new byte[1], timeout);
            return null;
        }
    }

    private static IEnumerable<Hash256> ListIds(IEnumerable<ModelView> models) => models.Select(m => m.Entry.ModelId);

    private static string DescribeError(HttpResponseMessage response)
    {
        var detail = response.Headers.Location is { } target ? $"it redirects to {target}"
            : response.Headers.TryGetValues("X-Error-Message", out var messages) ? messages.First() : "";
        return $"status {(int)response.StatusCode}" + (detail.Length > 0 ? $" ({PlainText.Sanitise(detail)})" : "");
    }

    private Uri? FindSmallestFile(GatewayUrl gateway, CatalogueEntry entry)
    {
        if (ModelContentProvider.Read(store.Content, entry).Content is not { } content) return null;
        var file = content.Manifest.Files.Where(one => one.Bytes > 0).MinBy(one => one.Bytes);
        return file is null ? null : gateway.GetFolder(content)?.GetFileUrl(file.Path);
    }

    /// <summary>Returns the ids of a gateway's models; null if it does not list them, as an older one.</summary>
    private async Task<HashSet<Hash256>?> FetchListAsync(GatewayUrl gateway, CancellationToken cancellation)
    {
        if (pause.IsPaused) return null;
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{gateway}/seed/");
        var knownTag = _lists.GetValueOrDefault(gateway).Tag;
        if (knownTag is not null) request.Headers.IfNoneMatch.Add(knownTag);
        return await SendAsync(request, _listTimeout, ReadAsync, cancellation) is null ? _lists[gateway].Ids : null;

        async Task<string?> ReadAsync(HttpResponseMessage response, CancellationToken timeout)
        {
            if (response.StatusCode == HttpStatusCode.NotModified && knownTag is not null) return null;
            if (response.StatusCode != HttpStatusCode.OK) return DescribeError(response);
            await response.Content.LoadIntoBufferAsync(MaxListBytes, timeout);
            var text = Encoding.ASCII.GetString(await response.Content.ReadAsByteArrayAsync(timeout));
            var ids = new HashSet<Hash256>();
            foreach (var line in text.AsSpan().EnumerateLines())
                if (Hash256.TryParseHex(line.ToString(), out var id)) ids.Add(id);
                else if (!line.IsEmpty) return "the response is no list of models";
            _lists[gateway] = (response.Headers.ETag, ids);
            return null;
        }
    }

    /// <summary>Returns why a request failed, or else the problem that <paramref name="read"/> finds, if any.</summary>
    private async Task<string?> SendAsync(
        HttpRequestMessage request, TimeSpan limit, Func<HttpResponseMessage, CancellationToken, Task<string?>> read,
        CancellationToken cancellation)
    {
        // The owner chose the URL, so it may be on this machine or its LAN.
        var policy = OutboundAddressPolicy.Create(options.Listen, drill: false, allowLocal: true);
        using var client = new RestrictedHttpClient(
            new OutboundHttpConnector(() => policy, new InterfaceBoundConnector(options), options.Proxies));
        using var timeout = new CancellationTokenSource(limit, clock.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            using var response = await client.SendAsync(request, either.Token);
            return await read(response, either.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return $"no data arrived within {limit.TotalSeconds} seconds";
        }
        catch (Exception e) when (e is HttpRequestException or IOException)
        {
            return PlainText.Sanitise(e.Message.TrimEnd('.'));
        }
    }
}
