using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Import.Follow;

/// <summary>A rule in use, or one being previewed. Thread-safe.</summary>
public sealed class Follower(FollowState state)
{
    private FollowState _state = state;

    /// <summary>What the rule knows about its repositories now.</summary>
    public FollowState State => Volatile.Read(ref _state);

    /// <summary>The source to follow, and its filters.</summary>
    public FollowRule Rule => State.Rule;

    /// <summary>The token is only for gated models. Neither it nor a proxy's password survives a restart.</summary>
    internal HubConnection Access { get; set; } =
        new(state.Rule.Hub, Token: "", state.Rule.Proxy ?? ProxyEnvironmentVariables.None);

    /// <summary>Null for a hub, and after a restart until the site has been read.</summary>
    internal FollowedSite? Site { get; set; }

    /// <summary>Why one of the site's seeders is not contacted; usually empty.</summary>
    public string SeederProblem { get; set; } = "";

    /// <summary>The latest plan; null before the first.</summary>
    public FollowPlan? Plan { get; set; }

    /// <summary>When the next check is due, on the monotonic clock.</summary>
    internal long NextCheckMs { get; set; }

    /// <summary>Since when a check has been due but has not ended, on the monotonic clock; else null.</summary>
    internal long? DueSinceMs { get; set; }

    /// <inheritdoc cref="LabListing.Successor"/>
    internal string? Successor { get; set; }

    /// <summary>The number of consecutive failed checks.</summary>
    internal int Failures { get; set; }

    /// <summary>Why the last check failed; empty if it succeeded.</summary>
    public string Error { get; set; } = "";

    /// <summary>Empty unless a request is waiting for the server's rate limit.</summary>
    public string WaitReason { get; set; } = "";

    /// <summary>Keeps a slow listing from overwriting a later one.</summary>
    internal AsyncLock Checking { get; } = new();

    /// <summary>Ends a check that started at a monotonic time. After a failure, the next one comes sooner.</summary>
    internal void ScheduleCheck(long startedMs, long intervalMs)
    {
        NextCheckMs = startedMs + (Failures == 0 ? intervalMs : Backoff.Compute(intervalMs / 10, Failures, intervalMs));
        DueSinceMs = null;
    }

    internal AddOptions GetOptions(FollowedRepository repository) => new()
    {
        Copies = (int)Rule.Copies,
        Trigger = repository.IsNew ? AddTrigger.NewPublication : AddTrigger.Backfill,
    };

    internal void Update(Func<FollowState, FollowState> change) => ImmutableInterlocked.Update(ref _state, change);

    /// <summary>Changes a repository, unless a newer commit or owner has been listed meanwhile.</summary>
    internal void Update(FollowedRepository repository, Func<FollowedRepository, FollowedRepository> change) => Update(
        all => all.Repositories.TryGetValue(repository.Key, out var now)
            && (now.Listed.Commit, now.Listed.Id) == (repository.Listed.Commit, repository.Listed.Id)
            ? all with { Repositories = all.Repositories.SetItem(now.Key, change(now)) } : all);
}
