using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Replication.Planning.Forecasts;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Control.Networks;

/// <summary>The copies that a change to the rules or the members would stop counting.</summary>
/// <param name="Losses">The models that lose copies, worst first; empty if the change lowers nothing.</param>
/// <param name="Note">Explains what happens to those copies, in sentences without a final full stop.</param>
public sealed record CopyLossPreview(ImmutableArray<CopyLoss> Losses, string Note)
{
    /// <summary>Previews the roster, including its policy, that a function returns on the core's thread.</summary>
    internal static async Task<CopyLossPreview> ComputeAsync(
        SwarmHandle swarm, Func<SwarmCore, MemberRoster> change, string note, CancellationToken cancellation)
    {
        swarm.RequireCharter();
        var (before, after, now) = await swarm.QueryNetworkAsync(
            core =>
            {
                var (view, roster) = (core.View ?? throw SwarmHandle.NoNetwork(), change(core));
                return (view, core.WithRoster(view, roster) with { Policy = roster.Charter!.Policy }, core.Now);
            },
            cancellation);
        return new(CopyLoss.List(before, after, now), note);
    }
}
