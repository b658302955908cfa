namespace WeightSwarm.Import.Follow;

/// <summary>
/// Divides the downloads of a lab's older models among the curators that follow it, without any message. Immutable.
/// </summary>
/// <remarks>
/// <para>The catalogue shows who follows: a curator is <em>active</em> while it is online and keeps adding the rule's
/// older models. At the start of a rule nobody has added any, so every online curator is presumed to follow. Rendezvous
/// hashing assigns each model to one of these curators. A curator takes its own share first, and then helps with an
/// active curator's share from the far end. It leaves out the start of that share, which is being downloaded.</para>
/// <para>For example, A has the share a1, a2 and B has b1 to b10. A downloads a1, a2, b10 and b9, and leaves b1 to b8
/// to B. If B does not follow the lab, it never becomes active, and A downloads a1, a2, b1, b2 and so on.</para>
/// </remarks>
internal sealed class FollowShares
{
    /// <summary>The models that a curator is downloading, and those that it starts before a helper could end.</summary>
    internal const int ReservedModels = 2 * FollowDownloads.MaxBackfills;

    /// <summary>Once any curator has added this many models, every other follower has had time to add some.</summary>
    internal const int StartingModels = 2 * FollowDownloads.MaxBackfills;

    // A single model was probably added by hand.
    private const int MinActiveModels = 2;

    // A day, which a large model can take.
    private const int ActiveChecks = 288;

    private readonly FollowContext _context;
    private readonly HashSet<NodeId> _active = [];
    private readonly List<(FollowCurator Curator, string Seed)> _followers = [];

    /// <summary>Finds the curators that follow the same models as a rule.</summary>
    public FollowShares(FollowState state, FollowContext context)
    {
        _context = context;
        // A site's models are fetched strictly by their risk.
        if (context.Curators.Count < 2 || state.Rule.IsMirror) return;
        var addedMs = state.ListOwn().Where(repository => !repository.IsNew).SelectMany(context.GetRevisions)
            .Where(state.IsShared).ToLookup(context.GetSigner, model => model.AddedMs);
        _active.UnionWith(addedMs.Where(IsActive).Select(curator => curator.Key));
        var isStarting = addedMs.All(curator => curator.Count() < StartingModels);
        _followers.AddRange(context.Curators.Where(curator => isStarting || _active.Contains(curator.Node))
            .Select(curator => (curator, $"{curator.Node}")));

        bool IsActive(IEnumerable<long> times) =>
            times.Count() >= MinActiveModels && context.NowMs - times.Max() < ActiveChecks * context.CheckMs;
    }

    /// <summary>
    /// Divides the downloads, which must be in <see cref="FollowOrder"/>, into this node's in the order in which it
    /// starts them, and those that another curator is probably working on.
    /// </summary>
    public (List<FollowDecision> Own, List<FollowDecision> Reserved) Divide(IEnumerable<FollowDecision> downloads)
    {
        if (_followers.TrueForAll(follower => follower.Curator.Node == _context.Self)) return ([.. downloads], []);

        List<(FollowDecision Download, bool IsPresumedTaken)> first = [];
        List<(FollowDecision Download, int Choice)> help = [];
        List<FollowDecision> reserved = [];
        Dictionary<NodeId, int> shareSizes = [];
        foreach (var download in downloads)
        {
            var ranking = RankCurators(download.Repository);
            var assignee = ranking[0];
            var place = shareSizes[assignee] = shareSizes.GetValueOrDefault(assignee) + 1;
            if (assignee == _context.Self) first.Add((download, IsPresumedTaken: false));
            else if (!_active.Contains(assignee)) first.Add((download, IsPresumedTaken: true));
            else if (place <= ReservedModels) reserved.Add(download);
            else help.Add((download, ranking.IndexOf(_context.Self)));
        }
        // Each helper starts with the models for which it is the second choice, so that helpers do not collide.
        var helping = help.AsEnumerable().Reverse().OrderBy(one => one.Choice).Select(one => one.Download);
        var own = first.OrderBy(one => one.IsPresumedTaken).Select(one => one.Download).Concat(helping);
        return ([.. own.OrderBy(one => FollowOrder.GetRank(one.Repository, _context).Group)], reserved);
    }

    /// <summary>Ranks the followers that may add a repository. This node is last if it has no share.</summary>
    private List<NodeId> RankCurators(FollowedRepository repository) =>
    [
        .. _followers.Where(follower => follower.Curator.MayAdd(repository))
            .OrderBy(follower => FollowOrder.Draw(follower.Seed, repository))
            .Select(follower => follower.Curator.Node).Union([_context.Self]),
    ];
}

/// <summary>The founder's node or a curator's, and the prefix of the names that it may catalogue.</summary>
internal sealed record FollowCurator(NodeId Node, string Scope)
{
    public bool MayAdd(FollowedRepository repository) =>
        repository.Listed.Name.StartsWith(Scope, StringComparison.Ordinal);
}
