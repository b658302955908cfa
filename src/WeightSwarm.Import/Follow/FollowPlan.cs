using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Import.Dependencies;
using WeightSwarm.Import.Downloads.Jobs;

namespace WeightSwarm.Import.Follow;

/// <summary>What a rule does about a repository.</summary>
public enum FollowStatus
{
    /// <summary>The network has it.</summary>
    Preserved,
    /// <summary>The repository is being checked or downloaded, or will be.</summary>
    Queued,
    /// <summary>The rule leaves it out.</summary>
    Skipped,
}

/// <summary>The decision about one repository. If it needs no reason, that is empty and the code is null.</summary>
public sealed record FollowDecision(FollowedRepository Repository, FollowStatus Status, FollowCode? Code, string Reason)
{
    /// <summary>0 if unknown.</summary>
    public long Bytes { get; init; } = Repository.Bytes;
}

/// <summary>Decides, without I/O, which of a rule's repositories to add and in which order. Immutable.</summary>
public sealed class FollowPlan
{
    // An hour.
    private const int MinSurveyChecks = 12;

    private readonly FollowRule _rule;
    private readonly FollowContext _context;
    private readonly ImmutableDictionary<string, FollowedRepository> _repositories;
    private readonly bool _hasToken;
    private readonly FollowedSite? _site;
    private readonly List<FollowDecision> _backfill;

    /// <summary>Decides about every repository of a rule, without any I/O.</summary>
    public FollowPlan(FollowState state, FollowContext context, bool hasToken = false, FollowedSite? site = null)
    {
        (_rule, _context, _hasToken, _site) = (state.Rule, context, hasToken, site);
        _repositories = state.Repositories;
        Suspension = state.Network != context.Network ? "this node is not in the network that the rule was made for"
            : context.Scope is null ? "this node is no longer a curator" : "";
        Budget = new FollowBudget(state, context);
        var ordered = state.Repositories.Values.OrderBy(one => FollowOrder.GetRank(one, context))
            .ThenBy(one => one.Name, StringComparer.Ordinal);
        Decisions = [.. Budget.Apply(ordered.Select(Decide)).Select(Explain)];
        (_backfill, var reserved) = new FollowShares(state, context).Divide(ListReady(isNew: false));
        // A command does not wait for other curators.
        if (_rule.IsOnce) _backfill.AddRange(reserved);
        else if (reserved.Count > 0) Decisions = MarkReserved(Decisions, reserved);
    }

    /// <summary>Why the rule may add nothing now; empty if it may.</summary>
    public string Suspension { get; }

    /// <summary>Whether the rule may add nothing now.</summary>
    public bool IsSuspended => Suspension.Length > 0;

    /// <summary>The part of the budget that is catalogued or being downloaded.</summary>
    public long UsedBytes => Budget.UsedBytes;

    /// <summary>The new bytes of the models added in the last 24 hours.</summary>
    public long IntakeBytes => Budget.IntakeBytes;

    /// <summary>The part of the budget that older models leave for new publications.</summary>
    public long ReservedBudgetBytes => Budget.ReservedBytes;

    internal FollowBudget Budget { get; }

    /// <summary>One for each repository, ordered by <see cref="FollowOrder.GetRank"/>.</summary>
    public IReadOnlyList<FollowDecision> Decisions { get; }

    /// <summary>The decisions with a status.</summary>
    public IEnumerable<FollowDecision> this[FollowStatus status] => Decisions.Where(one => one.Status == status);

    /// <summary>The decisions with a code.</summary>
    public IEnumerable<FollowDecision> this[FollowCode code] => Decisions.Where(one => one.Code == code);

    /// <inheritdoc cref="FollowContext.GetRevisions"/>
    internal IReadOnlyList<ModelView> GetRevisions(FollowedRepository repository) => _context.GetRevisions(repository);

    /// <summary>
    /// Whether a running download may continue. A catalogue that is still arriving is no reason to stop.
    /// </summary>
    internal bool Wants(string key) => Decisions.Where(one => one.Repository.Keys.Contains(key))
        .Any(one => one.Status != FollowStatus.Skipped || one.Code == FollowCode.Missing);

    /// <summary>Whether a job downloads the very commit that a model needs, which no later one replaces.</summary>
    internal bool Requires(HubDownloadJob job) => Decisions.Where(one => one.Status != FollowStatus.Preserved)
        .Select(one => one.Repository)
        .Any(one => one is { IsDependency: true, Need: not null } && one.Listed.Commit == job.Revision);

    /// <summary>Whether the head has taken the place of the commit that a job downloads.</summary>
    internal bool Supersedes(HubDownloadJob job) => Decisions.Any(head => Supersedes(head, job));

    private bool Supersedes(FollowDecision head, HubDownloadJob job)
    {
        var repository = head.Repository;
        var isSameRepository = repository is { IsGone: false, NewOwner: null } && repository.Keys.Contains(job.Model);
        if (!isSameRepository || repository.IsDependency) return false;
        var downloadsHead = job.Model == repository.Key && job.Revision.Split('+')[0] == repository.Listed.Commit;
        if (downloadsHead) return false;

        var isHeadPreserved = head.Status == FollowStatus.Preserved;
        if (job.Outcome == JobOutcome.Running)
        {
            var isOwnCommitCatalogued = _context.GetAddedMs(job.Revision) is not null;
            return isHeadPreserved && !isOwnCommitCatalogued;
        }
        var hasLaterJob = _context.GetJobs(repository).Any(other => other.Stored.StartedMs > job.EndedMs);
        return isHeadPreserved || hasLaterJob;
    }

    /// <summary>Lists the repositories to inspect or to download, the most urgent first.</summary>
    internal IEnumerable<FollowDecision> ListNext(bool isNew, bool mayDownload)
    {
        var awaitsSite = _rule.IsMirror && _site is null;
        if (IsSuspended || awaitsSite) return [];
        var uninspected = List(FollowCode.Unchecked, isNew);
        if (!mayDownload) return uninspected;
        // The backfill cannot be ordered until every size is known.
        return isNew ? ListReady(isNew).Concat(uninspected) : uninspected.Concat(_backfill);
    }

    // Each attempt without a seeder takes minutes, so the retries could otherwise use all the time.
    private IEnumerable<FollowDecision> List(FollowCode code, bool isNew) =>
        this[code].Where(one => one.Repository.IsNew == isNew)
            .OrderBy(one => _site is null ? 0 : one.Repository.Failures);

    private IEnumerable<FollowDecision> ListReady(bool isNew) =>
        List(FollowCode.Ready, isNew).Where(one => MayStart(one.Repository));

    private static List<FollowDecision> MarkReserved(IEnumerable<FollowDecision> all, List<FollowDecision> reserved)
    {
        const string Reason = "left to another curator that is adding this lab's models";
        var keys = reserved.Select(one => one.Repository.Key).ToHashSet();
        return [.. all.Select(one => keys.Contains(one.Repository.Key) ? Mark(one) : one)];

        static FollowDecision Mark(FollowDecision decision) =>
            decision with { Reason = decision.Reason.Length == 0 ? Reason : $"{decision.Reason}; {Reason}" };
    }

    // A pinned commit goes after the head, which would otherwise count as a change and have to wait.
    private bool MayStart(FollowedRepository repository)
    {
        if (!repository.IsDependency) return true;
        return repository.Need is { IsDue: true } && !this[FollowCode.Ready].Concat(this[FollowCode.Unchecked])
            .Any(head => head.Repository.Key == repository.Listed.Name);
    }

    /// <summary>
    /// Lists the repositories to read again although their commit is the same, at growing intervals. Weights may have
    /// arrived on a branch, and older versions recorded neither revisions nor the dependencies of attached commits.
    /// </summary>
    internal IEnumerable<FollowedRepository> ListSurveys() =>
        Decisions.Where(one => _rule.AwaitsPublications && IsSurveyDue(one)).Select(one => one.Repository);

    private bool IsSurveyDue(FollowDecision decision)
    {
        var repository = decision.Repository;
        if (repository is not { IsGone: false, IsDependency: false, Listed: { IsServed: true, IsGated: false } })
            return false;
        var intervalMs = Math.Max(MinSurveyChecks * _context.CheckMs, repository.SurveyedMs - repository.SeenMs);
        if (_context.NowMs - repository.SurveyedMs < intervalMs) return false;
        if (LacksWeights(decision) || repository.BranchNote is { Length: > 0 }) return true;
        return decision.Status == FollowStatus.Preserved && repository.Requires is null
            && _context.GetRevisions(repository).Select(model => model.Entry).Any(entry =>
                !entry.Attachments.IsEmpty || entry.WeightMetadata is null || DependencyCatalogue.MayNeedOthers(entry));
    }

    private static bool LacksWeights(FollowDecision decision) =>
        decision.Code == FollowCode.Incomplete && decision.Repository.Verdict == CommitInspector.NoWeights;

    /// <summary>Adds to the reason which model needs the repository, and which branches are left out.</summary>
    private FollowDecision Explain(FollowDecision decision)
    {
        var (need, branches) = (decision.Repository.Need, decision.Repository.BranchNote ?? "");
        var hasWeightsElsewhere = LacksWeights(decision) && (branches.Length > 0
            || _context.GetRevisions(decision.Repository).Any(model => model.Entry.Aliases.IsOffMain));
        if (need is null && branches.Length == 0 && !hasWeightsElsewhere) return decision;
        string[] parts =
        [
            need is null ? "" : $"needed by {need.By}",
            hasWeightsElsewhere ? "its weights are not on main" : decision.Reason,
            branches,
        ];
        return decision with { Reason = string.Join("; ", parts.Where(part => part.Length > 0)) };
    }

    /// <summary>Whether the owner's own options or decline rules leave a repository out.</summary>
    internal bool IsLeftOutByOwner(FollowedRepository repository)
    {
        if ((FindExclusion(repository) ?? FindFilter(repository)) is not null) return true;
        var ownerChoseLicences = !_rule.Licences.Contains(FollowRule.DefaultLicences);
        var hasOwnLicence = repository.Licence.Length > 0 && repository.Head?.InheritsLicence != true;
        return ownerChoseLicences && hasOwnLicence && !_rule.Accepts(repository.Licence);
    }

    /// <summary>Whether the rule would have added a repository's entry itself, given the budget and space.</summary>
    internal bool Accepts(FollowedRepository repository, CatalogueEntry entry) =>
        !repository.Listed.IsGated && _rule.Accepts(entry.Licence)
        && FindObstacle(repository with { Bytes = entry.Bytes }) is null;

    private FollowDecision Decide(FollowedRepository repository)
    {
        var listed = repository.Listed;
        var verdict = repository.Verdict?.UntilMs > _context.NowMs ? repository.Verdict : null;
        var revisions = _context.GetRevisions(repository);
        var latest = revisions.MaxBy(model => model.AddedMs)?.Entry;
        FollowDecision Queue(FollowCode code, string reason = "") =>
            new(repository, FollowStatus.Queued, code, reason);
        var arrival = revisions.MaxBy(model => model.AddedMs) is { } newest ? ModelArrival.Find(newest) : null;
        FollowDecision Keep(FollowCode? code, string reason)
        {
            if (arrival is { IsExpected: false })
                return new(
                    repository, FollowStatus.Skipped, FollowCode.Gone, $"only {arrival.FormatArrived()} arrived");
            if (arrival is not null) (code, reason) = (FollowCode.Arriving, arrival.FormatArrived());
            return new(repository, FollowStatus.Preserved, code, reason) { Bytes = latest?.Bytes ?? repository.Bytes };
        }
        FollowDecision Skip(FollowVerdict why) => new(
            repository, FollowStatus.Skipped, why.Code,
            why.Reason + (latest is null ? "" : listed.IsOnSite ? "; this network has lost it"
                : "; an earlier revision is catalogued"));

        var isLost = _context.Lost.Contains(listed.Key);
        var isCatalogued = listed.Reference is { } reference
            ? _context.Catalogue.HasAllFiles(reference) : HasHead(repository, revisions);
        if (!isLost && isCatalogued)
            return repository.IsGone ? Keep(FollowCode.Gone, "no longer listed") : Keep(null, "");
        var isWithdrawn = repository.WasWithdrawn || FindListed(repository) is { WasWithdrawn: true }
            || _context.IsWithdrawn(repository);
        if (!isLost && isWithdrawn)
            return Skip(new(FollowCode.Withdrawn, "withdrawn from the catalogue"));
        if (_context.IsHeadWithdrawn(repository))
            return Skip(new(FollowCode.Withdrawn, "its newest commit was withdrawn from the catalogue"));
        if (repository.WasCatalogued && latest is null)
            return Skip(new(FollowCode.Missing, "was catalogued earlier, but this node has no entry for it now"));
        if (repository is { IsGone: true, Verdict.Code: FollowCode.Unchanged })
            return Keep(FollowCode.Gone, "no longer listed");
        if (repository is { IsDependency: true, Need: null })
            return Skip(new(FollowCode.Excluded, "no model of this rule needs it any more"));
        var lacksName = repository.IsDependency && !_context.Catalogue.Has(repository.Name);
        if (lacksName && verdict?.Code == FollowCode.Unchanged)
            return Skip(new(FollowCode.Scope, "its files are catalogued, but this node could not record that name"));
        if (verdict?.Code == FollowCode.Unchanged) return Keep(verdict.Code, verdict.Reason);
        if (FindObstacle(repository) is { } obstacle) return Skip(obstacle);
        // This includes an earlier commit, with which the current one can be compared only once it is catalogued.
        if (_context.GetJobs(repository).FirstOrDefault(job => !job.IsFinished) is { } running)
            return Queue(FollowCode.Downloading, running.WaitReason);
        if (repository.IsDependency && !listed.IsServed)
            return verdict is null ? Queue(FollowCode.Unchecked) : Skip(verdict);
        if (repository.IsGone || !listed.IsServed) return Skip(new(FollowCode.Gone, "no longer available"));
        if (listed.IsGated && !_hasToken)
            return Skip(new(FollowCode.Gated, "gated: if its terms allow redistribution, set HF_TOKEN and run " +
                $"`{MissedPublications.FormatAdd(_rule, repository.Name)}`"));
        if (listed.IsOnSite) verdict ??= new(FollowCode.Ready, isLost ? "this network has lost it" : "");
        if (verdict is null) return Queue(FollowCode.Unchecked);
        if (verdict.Code is not (FollowCode.Ready or FollowCode.NoSeeder)) return Skip(verdict);
        if (repository.Head?.SameAs is not null) return Queue(FollowCode.Ready, "its files are catalogued");
        if (DescribeWait(repository, revisions) is { } wait) return Queue(FollowCode.Waiting, wait);
        return verdict.Code == FollowCode.Ready && CheckRoom(repository) is { } noRoom
            ? Skip(noRoom) : Queue(verdict.Code.Value, verdict.Reason);
    }

    /// <summary>Whether the catalogue has the listed commit, and the repository's name leads to it.</summary>
    internal static bool HasHead(FollowedRepository repository, IReadOnlyList<ModelView> revisions)
    {
        var (name, commit) = (repository.Listed.Name, repository.Listed.Commit);
        if (repository.Listed.IsOnSite) return revisions.Count > 0;
        var commits = revisions.SelectMany(model => model.Entry.ListCommits()).ToList();
        bool IsHead(ModelCommit one)
        {
            if (one.Completeness != ModelFileSetCompleteness.Commit) return false;
            if (one.Aliases.Commits.Any(alias => alias.Commit == commit && IsNamed(alias.Model))) return true;
            if (one.Revision != commit) return false;
            return repository.IsGone || IsNamed(one.Model);
        }
        var head = commits.Find(IsHead);
        if (head is null) return false;
        var main = MainHistory.FindByRef(commits.FindAll(one => one.Model == head.Model), GitRef.Main);
        return repository.IsGone || main.IsEmpty || main.Contains(head);

        bool IsNamed(string model) => model.Equals(name, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Says what a later revision waits for; null if it need not wait. The first one never does.</summary>
    private string? DescribeWait(FollowedRepository repository, IReadOnlyList<ModelView> revisions)
    {
        if (repository.IsDependency) return null;
        if (!_rule.AwaitsPublications
            || revisions.All(one => one.Entry.Completeness != ModelFileSetCompleteness.Commit))
            return null;
        var quietMs = QuietTime.GetMs(repository, _context);
        return _context.NowMs - repository.SeenMs >= quietMs ? null : "it has changed, and is added again after " +
            $"{DurationFormatter.Format(TimeSpan.FromMilliseconds(quietMs))} without a commit";
    }

    private FollowVerdict? CheckRoom(FollowedRepository repository)
    {
        if (repository.Head is { IsSmall: true }) return null;
        // A failed download holds space that this one takes over.
        if (_context.GetJobs(repository)
            .Any(job => job.IsStalled || job.Stored is HubDownloadJob { Outcome: JobOutcome.Failed }))
            return null;
        if (repository.NewBytes <= _context.LargestDownloadBytes) return null;
        // Other nodes can fetch neither from a site nor with this node's token.
        var needsOneNode = repository.Listed.IsOnSite || repository.Listed.IsGated;
        var room = Math.Max(_context.LargestDownloadBytes, needsOneNode ? 0 : _context.NetworkFreeBytes.Value);
        return repository.NewBytes <= room ? null : new(
            FollowCode.NoRoom,
            $"larger than the {ByteSize.Format(room)} of donated space that is free " +
            (needsOneNode ? "in one folder on this node" : "in the network"));
    }

    /// <summary>Applies the owner's and the founder's restrictions.</summary>
    private FollowVerdict? FindObstacle(FollowedRepository repository)
    {
        if (FindExclusion(repository) is { } excluded) return excluded;
        if ((repository.NewOwner ?? FindListed(repository)?.NewOwner) is { } change)
            return new(FollowCode.NewOwner, change.IsWholeLab
                ? "all of the organisation's earlier models have gone, so its name may have a new owner"
                : "it is not the repository that had this name before, and may have a new owner");
        if (!repository.Listed.Name.StartsWith(_context.Scope ?? "", StringComparison.Ordinal))
            return new(FollowCode.Scope, $"outside this curator's scope, {_context.Scope}");
        return CheckLicence(repository) ?? FindFilter(repository);
    }

    /// <summary>Finds the listing's record of a dependency, whose restrictions also apply to other revisions.</summary>
    private FollowedRepository? FindListed(FollowedRepository repository) =>
        repository.IsDependency ? _repositories.GetValueOrDefault(repository.Listed.Name) : null;

    private FollowVerdict? FindExclusion(FollowedRepository repository)
    {
        var name = repository.Listed.Name;
        // A pattern may name the organisation as it was called when the rule was made.
        var names = repository.FormerNames.Add(name).Add($"{_rule.Organisation}/{ModelPath.GetFileName(name)}");
        if (repository.Listed.Reference is { } written)
            names = names.Add(ModelReference.Parse(written).Name).AddRange(FindListed(repository)?.FormerNames ?? []);
        var excluded = _rule.Exclude.FirstOrDefault(pattern => names.Exists(one => FollowRule.Matches(pattern, one)));
        return excluded is null ? null : new(FollowCode.Excluded, $"matches the exclusion {excluded}");
    }

    private FollowVerdict? CheckLicence(FollowedRepository repository)
    {
        var (listed, licence) = (repository.Listed, repository.Licence);
        // Only the inspection reads a licence file.
        var mayBeInFile = licence.Length == 0 && !listed.IsOnSite && repository.Head is null;
        if (!listed.IsServed || mayBeInFile || _rule.Accepts(licence)) return null;
        var canInspect = _hasToken || !listed.IsGated;
        var mayInherit = !listed.IsOnSite && repository is { Head: null, Revisions: > 0 } && canInspect;
        if (mayInherit || repository.Head?.InheritsLicence == true) return null;
        if (repository.Verdict?.Code == FollowCode.Licence) return repository.Verdict;
        return new(FollowCode.Licence, licence.Length == 0
            ? "no recognised licence" : $"the licence {licence} is not accepted by the rule");
    }

    private FollowVerdict? FindFilter(FollowedRepository repository)
    {
        var listed = repository.Listed;
        if (listed.Likes < _rule.MinLikes && repository.Need is null)
            return new(FollowCode.Likes, $"fewer than {Plural.Format(_rule.MinLikes, "like")}");
        if (_rule.MaxModelBytes > 0 && repository.Bytes > _rule.MaxModelBytes)
            return new(FollowCode.Size, $"over the rule's size limit of {ByteSize.Format(_rule.MaxModelBytes)}");
        if (_context.Declines.IsEmpty) return null;
        var attributes = _site?.Models.GetValueOrDefault(listed.Commit) is { } model
            ? new ModelFilterAttributes(model.Entry)
            : new ModelFilterAttributes(listed.Name, repository.Licence, repository.Bytes);
        return _context.Declines.FindMatchingRule(attributes) is { } rule
            ? new(FollowCode.Declined, $"this node declines it ({rule.Describe()}); see `weightswarm declined`")
            : null;
    }
}
