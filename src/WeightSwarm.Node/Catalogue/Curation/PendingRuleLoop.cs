using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>Applies the founder's pending changes to rules that arrive, and completes them when it can.</summary>
internal sealed class PendingRuleLoop(
    NetworkMembershipService network, SigningKeySelector keys, RuleSigner rules, SwarmHandle swarm, Clock clock)
    : PeriodicLoop(clock)
{
    private object? _appliedTo;

    protected override long IntervalMs => 1_000;

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        if (swarm.Charter is null || !rules.HasPending) return;
        using var membership = await network.LockAsync(stopping);
        if (!network.IsFounder) return;
        var deferred = rules.DeferredCurators.ToList();
        // Two nodes with the same keys would undo each other's changes endlessly.
        var inputs = await swarm.QueryAsync<object?>(
            core => core is not { Charter: not null, CloneReason: null } ? null
                : (core.Roster, core.IsSynchronised, deferred.Count(core.HasRecordsOf),
                    core.Now.MonotonicMs / swarm.Timings.RecentMs),
            stopping);
        if (inputs is null || inputs.Equals(_appliedTo)) return;
        using var founder = keys.LoadFounder();
        await rules.ChangeAsync(founder, [], stopping);
        _appliedTo = inputs;
    }
}
