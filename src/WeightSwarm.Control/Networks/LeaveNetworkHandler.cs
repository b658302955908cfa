using WeightSwarm.Control.Server;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Import.Downloads;
using WeightSwarm.Node.Lifecycle.Networks;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Networks;

/// <summary>Handles <c>network leave</c>, and previews the consequences of any command that leaves a network.</summary>
public sealed class LeaveNetworkHandler(
    NetworkMembershipService network, NetworkMembershipManager membership, SwarmHandle swarm, NodeStore store,
    InviteBuilder invites, DownloadJobManager jobs) : IControlHandler
{
    private const int RecentDays = 30, MaxListed = 20;

    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs => [new("PreviewLeave", PreviewAsync), new("LeaveNetwork", LeaveAsync)];

    /// <summary>Leaves the network at once. All files stay.</summary>
    public async Task<NetworkReply> LeaveAsync(CancellationToken cancellation)
    {
        await membership.LeaveAsync(cancellation);
        return new NetworkReply();
    }

    /// <summary>Describes what leaving would do, without changing anything.</summary>
    public async Task<LeavePreview> PreviewAsync(CancellationToken cancellation)
    {
        var snapshot = await swarm.RequireSnapshotAsync(cancellation);
        var lastCopies = snapshot.View?.FindLastCopies(snapshot.Held) ?? [];
        var withdrawals = await swarm.QueryNetworkAsync(core => core.ListWithdrawals(), cancellation);
        var (donations, isDraining) = (ListDonationsWithModels(), store.Values.Drain.Get() is not null);
        return new LeavePreview
        {
            NetworkId = snapshot.Network.Show(swarm.IsPrivate),
            Name = snapshot.Charter?.Name ?? "",
            LastCopies = { lastCopies.Select(one => one.ShortName).Order(StringComparer.Ordinal) },
            Warnings = { GetNetworkWarnings(snapshot), GetLocalWarnings() },
            Curators = { snapshot.Charter?.Curators.Select(curator => curator.Key.ToString()) ?? [] },
            CaughtUp = snapshot.HasReconciled || (network.IsFounder && !KnowsOthers(snapshot)),
            Inherited = { DescribeInherited(snapshot, withdrawals) },
            Donations = { donations.Select(one => one.Path) },
            HandingOver = { donations.Where(one => isDraining || one.Returning).Select(one => one.Path) },
            Private = swarm.IsPrivate,
            Invite = (await invites.CreateAsync(cancellation)).Invite.ToString(),
        };
    }

    /// <summary>Lists what a thief of the founder's key may have left for a successor.</summary>
    private static IEnumerable<string> DescribeInherited(SwarmSnapshot snapshot, IReadOnlyList<ModelWithdrawal> all)
    {
        var recent = WithdrawalSelector.SelectRecent(all, RecentDays * 86_400, snapshot.Now)
            .ConvertAll(one => one.ShortName);
        if (recent.Count > 0)
            yield return $"The new network inherits {Plural.Format(recent.Count, "withdrawal")} from the last " +
                $"{RecentDays} days: {SentenceFormatter.JoinFirst(recent, MaxListed)}. To undo all of them there: " +
                $"`weightswarm network offer --withdrawn-since {RecentDays}d`";
        if (all.Count > recent.Count)
            yield return $"The new network inherits {Plural.Format(all.Count - recent.Count, "withdrawal")} dated " +
                $"over {RecentDays} days ago. To undo one there: `weightswarm network offer MODEL`";
        var blocked = snapshot.Roster.Listed.Blocked.Select(snapshot.Describe).ToList();
        if (blocked.Count > 0)
            yield return $"The new network inherits {Plural.Format(blocked.Count, "block")}: " +
                $"{SentenceFormatter.JoinFirst(blocked, MaxListed)}. To count a node's copies there: " +
                "`weightswarm network unblock NODE`";
    }

    private List<Donation> ListDonationsWithModels()
    {
        var used = store.Models.List().Select(folder => folder.Donation).ToHashSet();
        return [.. store.Donations.List().Where(donation => used.Contains(donation.Id))];
    }

    private static bool KnowsOthers(SwarmSnapshot snapshot) => snapshot.Nodes.Keys.Any(node => node != snapshot.Self);

    private static IEnumerable<string> GetNetworkWarnings(SwarmSnapshot snapshot)
    {
        if (snapshot.View is not { } view) yield break;
        var held = snapshot.Held;
        var incomplete = view.Models.Select(model => model.Entry)
            .Where(entry => held.GetValueOrDefault(entry.ModelId)?.Count != entry.Slices)
            .Select(entry => entry.Model).ToList();
        if (incomplete.Count > 0)
            yield return $"Without the other nodes, this one cannot restore " +
                $"{SentenceFormatter.JoinFirst(incomplete)}.";
        if (KnowsOthers(snapshot) && snapshot.Peers.IsEmpty)
            yield return "No other node is connected, so this one cannot announce that it is leaving. The network will "
                + $"still count the copies here for up to {DurationFormatter.Format(view.Policy.Timings.LeaseTtlMs)}.";
    }

    private IEnumerable<string> GetLocalWarnings()
    {
        if (network.IsFounder)
            yield return "This node keeps the founder's key. Unless it rejoins, nobody can change the network rules "
                + "or who may add models. To pass the key on first: `weightswarm keys backup FILE --founder`.";
        var offered = store.Offers.List().Where(o => o.RejectionReason is null).Select(o => o.Entry.Model).ToList();
        if (offered.Count > 0)
            yield return $"This node will stop offering {SentenceFormatter.JoinFirst(offered)} to the network.";
        if (jobs.Fetching.ToList() is { Count: > 0 } fetching)
            yield return $"This node will stop downloading {SentenceFormatter.JoinFirst(fetching)}; repeating the " +
                "'add' command resumes the download.";
        if (store.Values.Drain.Get() is not null && store.Models.List().Any(m => !m.InPlace && !m.Verified.IsEmpty))
            yield return "This node will stop moving its copies to other nodes, and keep the remaining data.";
    }
}
