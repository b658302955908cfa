using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Import.Downloads.Hub;

/// <summary>
/// Decides which hubs may be asked for the commit proof of a model that no job or rule covers. As with origin checks,
/// no token is sent, and a private network's names go only to the server that the files came from.
/// </summary>
public sealed class ProofHubSelector(
    NodeStore store, LiveSettings settings, DaemonOptions options, HttpServerPorts httpPorts, SwarmHandle swarm)
{
    /// <summary>Set when a model has been adopted whose proof can be fetched.</summary>
    internal WakeSignal Adopted { get; } = new();

    /// <summary>Whether the owner lets this node ask hubs that no job or rule names.</summary>
    internal bool IsEnabled => settings.Latest.Get<bool>(SettingTable.WatchOrigins);

    /// <summary>
    /// Saves how <c>adopt</c> reaches the hub, without credentials, and has the model's proof fetched. Returns the
    /// result with a note if a hub will be asked.
    /// </summary>
    public AddModelResult OnAdopted(AddModelResult result, V1.AdoptRequest request)
    {
        var commit = result.Commit;
        if (commit.ProofHash is not null && commit.IsKnownPublic()) return result;
        if (!OriginLocation.NamesHubCommit(commit)) return result;
        var saved = new V1.HubEnvironment
        {
            Endpoint = $"{OriginUrl.Parse(request.Hub?.Endpoint ?? "", out _)}",
            Proxy = ToStored(ToVariables(request.Hub?.Proxy)),
        };
        if (!saved.Equals(store.Values.AdoptionHub.Get())) store.Values.AdoptionHub.Save(saved);
        if (request.Hub is null || result.Proposed || result.Existing
            || List(commit, swarm.RequireCharter().Policy) is not [var first, ..]) return result;
        Adopted.Set();
        result = result with { IsHubPending = true };
        if (commit.ProofHash is not null) return result;
        return result with { Notes = [.. result.Notes, $"this node will ask {first} for the commit proof"] };
    }

    /// <summary>Lists the hubs to ask for a commit, best first; empty if none may be asked.</summary>
    internal List<HubConnection> List(ModelCommit commit, ReplicationPolicy policy)
    {
        List<HubConnection> hubs = [];
        if (!IsEnabled) return hubs;
        var saved = store.Values.AdoptionHub.Get();
        var proxy = ToVariables(saved?.Proxy);
        if (!policy.IsPrivate && commit.Entry.Origin.Length == 0 && OriginLocation.NamesHubCommit(commit)
            && FindMirror(saved) is { } mirror)
            hubs.Add(new HubConnection($"{mirror}", Token: "", proxy));
        if (OriginLocation.FromCommit(commit, policy)?.Hub is { } origin)
        {
            var server = new HubServerUrl(origin.Root);
            hubs.Add(new($"{server}", Token: "", proxy) { IsFromCatalogue = server != HubServerUrl.Public });
        }
        hubs.RemoveAll(hub => options.IsLoopbackOnly && !HubModelReference.IsLoopback(hub.Server));
        return hubs;
    }

    /// <summary>Lists the hubs to ask about an origin that the owner has given, best first.</summary>
    internal IEnumerable<HubConnection> List(PublicOrigin origin)
    {
        if (options.IsLoopbackOnly || !IsEnabled) yield break;
        var saved = store.Values.AdoptionHub.Get();
        var proxy = ToVariables(saved?.Proxy);
        var isOtherHub = origin.Hub != $"{HubServerUrl.Public}";
        // A private network announces nothing, and the names in a test network are fictitious.
        var isRealAndPublic = !swarm.IsPrivate && swarm.Charter?.Policy.Timings == TimingProfile.Real;
        if (isOtherHub || isRealAndPublic)
            yield return new(origin.Hub, Token: "", proxy) { IsFromCatalogue = isOtherHub };
        if (!swarm.IsPrivate && FindMirror(saved) is { } mirror) yield return new($"{mirror}", Token: "", proxy);
    }

    private HubServerUrl? FindMirror(V1.HubEnvironment? saved) =>
        HubModelReference.FindMirror(saved?.Endpoint ?? options.HubEndpoint, httpPorts.Loopback);

    /// <summary>Converts proxy variables for the database, without their credentials.</summary>
    internal static V1.ProxyEnvironment ToStored(ProxyEnvironmentVariables variables)
    {
        var proxy = variables.WithoutCredentials();
        return new() { Https = proxy.Https, Http = proxy.Http, NoProxy = proxy.NoProxy };
    }

    internal static ProxyEnvironmentVariables ToVariables(V1.ProxyEnvironment? proxy) =>
        proxy is null ? ProxyEnvironmentVariables.None : new(proxy.Https, proxy.Http, proxy.NoProxy);
}
