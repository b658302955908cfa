using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Import.Downloads;
using WeightSwarm.Import.Downloads.Hub;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Import.Follow;

/// <summary>Reads the catalogue and the download jobs, and plans each rule from them.</summary>
public sealed class FollowPlanner(
    SwarmHandle swarm, NetworkMembershipService network, DownloadJobManager jobs, DownloadSpace space,
    NetworkRoom room, LostModelTracker lost, Clock clock)
{
    /// <summary>Held while planning and acting on the plan, so that a budget cannot be spent twice.</summary>
    internal AsyncLock Lock { get; } = new();

    /// <summary>Takes <see cref="Lock"/> and sets each rule's <see cref="Follower.Plan"/>.</summary>
    internal async Task<FollowContext> RefreshAsync(IEnumerable<Follower> followers, CancellationToken cancellation)
    {
        using (await Lock.EnterAsync(cancellation)) return await PlanAsync(followers, cancellation);
    }

    /// <summary>Like <see cref="RefreshAsync"/>, for a caller that holds <see cref="Lock"/>.</summary>
    internal async Task<FollowContext> PlanAsync(IEnumerable<Follower> followers, CancellationToken cancellation)
    {
        var context = await ReadContextAsync(cancellation);
        foreach (var follower in followers) FollowProgress.Plan(follower, context);
        return context;
    }

    /// <summary>Records a failure that has just happened.</summary>
    internal FollowedRepository Fail(FollowedRepository repository, CommandException error) =>
        FollowProgress.Fail(repository, error, clock.Now.UnixMs, swarm.Timings.FollowMs);

    private async Task<FollowContext> ReadContextAsync(CancellationToken cancellation)
    {
        await jobs.Started.WaitAsync(cancellation);
        // Jobs are copied first, so that a model that is published meanwhile is counted in at least one place.
        List<FollowJob> all =
        [
            .. jobs.List().Where(job => !job.IsPreview)
                .Select(job => new FollowJob(job.Stored, job.Progress.Current.WaitReason)),
        ];
        var nowMs = clock.Now.UnixMs;
        if (await swarm.GetSnapshotAsync(cancellation) is not { View: { } view, Charter: { } charter } snapshot)
            return new FollowContext(nowMs, [], [], all);
        var curator = network.IsFounder ? null : charter.FindCurator(snapshot.Self);
        return new FollowContext(nowMs, view.Models, await swarm.ListWithdrawnAsync(cancellation), all)
        {
            Network = $"{snapshot.Network}",
            Self = snapshot.Self,
            FounderNode = network.IsFounder ? snapshot.Self : charter.FounderNode,
            Curators = ListOnlineCurators(charter, view, nowMs),
            Scope = network.IsFounder ? "" : curator?.IsExpiredAt(nowMs) == false ? curator.Scope : null,
            CuratorBytes = curator is not { BudgetBytes: > 0 } ? long.MaxValue
                : curator.BudgetBytes - (snapshot.Curation.Accounts.GetValueOrDefault(curator.Key)?.Bytes ?? 0)
                    - all.Where(job => !job.IsFinished).Sum(job => job.Stored.Bytes),
            CuratorReservedBytes = FollowBudget.GetReserve(curator?.BudgetBytes ?? 0),
            LargestDownloadBytes = space.LargestDownloadBytes,
            NetworkFreeBytes = new(() => room.GetFreeBytes(view, snapshot.Now)),
            Timings = swarm.Timings,
            Declines = snapshot.Declines,
            HasSources = model => ModelSourceFinder.GetSlicesWithoutSource(snapshot, model).IsEmpty,
            Lost = lost.Update(snapshot, view),
        };
    }

    private static List<FollowCurator> ListOnlineCurators(Charter charter, SwarmView view, long nowMs)
    {
        var curators = charter.Curators.Where(curator => !curator.IsExpiredAt(nowMs))
            .Select(curator => new FollowCurator(curator.Key, curator.Scope));
        if (charter.FounderNode is { } founder) curators = curators.Prepend(new(founder, Scope: ""));
        return [.. curators.DistinctBy(curator => curator.Node).Where(IsOnline)];

        bool IsOnline(FollowCurator curator) =>
            curator.Node == view.Self || view.FindMember(curator.Node) is { AbsentSinceMs: null };
    }
}
