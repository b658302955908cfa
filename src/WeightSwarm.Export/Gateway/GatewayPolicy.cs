using Microsoft.AspNetCore.Http;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Export.Endpoint;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Export.Gateway;

/// <summary>Decides which models the public gateway serves, and whether it serves anything now. Thread-safe.</summary>
public sealed class GatewayPolicy(
    SwarmHandle swarm, DeclinedHashMatcher hashes, WorkPauseGate gate, MonthlyTrafficCounter monthly)
{
    /// <summary>When the outsiders' used-up share of the monthly cap is renewed; null if it is not used up.</summary>
    internal DateTimeOffset? ShareUsedUntil =>
        monthly.GetUsage() is { IsOutsiderShareUsed: true } usage ? usage.ResetsAt : null;

    internal bool IsOpen => ShareUsedUntil is null && !gate.IsPaused;

    /// <summary>Returns the models that visitors may see. A view has no proposed or withdrawn models.</summary>
    public ImmutableArray<ModelView> SelectModels(SwarmSnapshot snapshot) =>
        snapshot.View!.Models.RemoveAll(model => !IsServed(snapshot, model));

    /// <summary>Returns a model whose data visitors may have.</summary>
    /// <exception cref="ModelEndpointException">There is no such model, or it is not for visitors.</exception>
    internal async Task<ModelView> GetModelAsync(Hash256 id, CancellationToken cancellation)
    {
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        if (snapshot?.View?.Find(id) is not { } model || !IsServed(snapshot, model)) throw CreateNotFound("");
        // A rule for a file's hash can only be checked against the manifest.
        if (hashes.MayMatch(model.Entry)) await hashes.FetchManifestsAsync([model.Entry], cancellation);
        return hashes.MayMatch(model.Entry) ? throw CreateNotFound("") : model;
    }

    /// <exception cref="ModelEndpointException">The node is paused, or outsiders have had their traffic.</exception>
    internal void CheckOpen()
    {
        if (ShareUsedUntil is { } until)
            throw ModelEndpointException.Unavailable(
                "this gateway has used its traffic for the month; use another gateway or a torrent, or try again on " +
                until.ToString("d MMMM", CultureInfo.InvariantCulture));
        if (gate.IsPaused)
            throw ModelEndpointException.Temporary("this gateway is paused; try again later, or use a torrent");
    }

    /// <summary>Creates the one error for every model that is not served, so that the reason stays private.</summary>
    internal static ModelEndpointException CreateNotFound(string code) => new(
        StatusCodes.Status404NotFound, code,
        "this gateway has no such model or revision; the archive's site lists those that it has");

    private bool IsServed(SwarmSnapshot snapshot, ModelView model) =>
        !snapshot.View!.Policy.IsPrivate && !ModelArrival.IsArriving(model)
        && snapshot.Declines.FindMatchingRule(model.Entry) is null && !hashes.Match(model.Entry).Any();
}
