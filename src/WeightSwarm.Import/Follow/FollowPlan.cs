using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.HuggingFace;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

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
    private const long DayMs = 86_400_000;

    private readonly FollowRule _rule;
    private readonly FollowContext _context;
    private readonly bool _hasToken;
    private readonly FollowedSite? _site;

    /// <summary>Decides about every repository of a rule, without any I/O.</summary>
    public FollowPlan(FollowState state, FollowContext context, bool hasToken = false, FollowedSite? site = null)
    {
        (_rule, _context, _hasToken, _site) = (state.Rule, context, hasToken, site);
        Suspension = state.Network != context.Network ? "this node is not in the network that the rule was made for"
            : context.Scope is null ? "this node is no longer a curator" : "";
        var charged = state.Repositories.Values.Where(repository => repository.ChargedBytes > 0).ToList();
        UsedBytes = charged.Sum(GetUsedBytes);
        IntakeBytes = charged.SelectMany(repository => context.Models[repository.Key])
            .Where(model => model.AddedMs > context.NowMs - DayMs).Sum(model => model.Entry.Bytes);
        var ordered = state.Repositories.Values.OrderBy(one => one.GetRank(context.NowMs))
            .ThenBy(one => one.Name, StringComparer.Ordinal);
        Decisions = [.. ApplyBudgets(ordered.Select(Decide))];
    }

    /// <summary>Why the rule may add nothing now; empty if it may.</summary>
    public string Suspension { get; }

    /// <summary>The part of the budget that is catalogued or being downloaded.</summary>
    public long UsedBytes { get; }

    /// <summary>The size of the models added in the last 24 hours.</summary>
    public long IntakeBytes { get; }

    /// <summary>One for each repository, ordered by <see cref="FollowedRepository.GetRank"/>.</summary>
    public IReadOnlyList<FollowDecision> Decisions { get; }

    /// <summary>The decisions with a status.</summary>
    public IEnumerable<FollowDecision> this[FollowStatus status] => Decisions.Where(one => one.Status == status);

    /// <summary>The decisions with a code.</summary>
    public IEnumerable<FollowDecision> this[FollowCode code] => Decisions.Where(one => one.Code == code);

    /// <summary>
    /// Whether a running download may continue. A catalogue that is still arriving is no reason to stop.
    /// </summary>
    internal bool Wants(string key) => Decisions.Any(
        one => one.Repository.Key == key && (one.Status != FollowStatus.Skipped || one.Code == FollowCode.Missing));

    /// <summary>Returns the next repository to inspect or to download; null if there is none.</summary>
    internal FollowDecision? FindNext(bool isNew, bool mayDownload)
    {
        if (_rule.Site is not null && _site is null) return null;
        // Each attempt without a seeder takes minutes, so the retries could otherwise use all the time.
        FollowDecision? First(FollowCode code) => this[code].Where(one => one.Repository.IsNew == isNew)
            .MinBy(one => _site is null ? 0 : one.Repository.Failures);

        var ready = mayDownload ? First(FollowCode.Ready) : null;
        // The backfill cannot be ordered until every size is known.
        return Suspension.Length > 0 ? null
            : isNew ? ready ?? First(FollowCode.Unchecked) : First(FollowCode.Unchecked) ?? ready;
    }

    private long GetUsedBytes(FollowedRepository repository)
    {
        var catalogued = _context.Models[repository.Key].Select(model => model.Entry).ToList();
        // After the loss of the database, the catalogue is incomplete until a peer is reached.
        if (catalogued.Count == 0 && repository.WasCatalogued && !repository.WasWithdrawn)
            return repository.ChargedBytes;
        return catalogued.Sum(entry => entry.Bytes) + _context.Jobs[repository.Key]
            .Where(job => !job.IsFinished || IsStalled(job))
            .Where(job => !catalogued.Exists(entry => entry.Revision == job.Stored.Revision))
            .Sum(job => job.Stored.Bytes);
    }

    private FollowDecision Decide(FollowedRepository repository)
    {
        var (listed, verdict) =
            (repository.Listed, repository.Verdict?.UntilMs > _context.NowMs ? repository.Verdict : null);
        var revisions = _context.Models[listed.Key];
        var latest = revisions.MaxBy(model => model.AddedMs)?.Entry;
        FollowDecision Queue(FollowCode code, string reason = "") =>
            new(repository, FollowStatus.Queued, code, reason);
        FollowDecision Keep(FollowCode? code, string reason) =>
            new(repository, FollowStatus.Preserved, code, reason) { Bytes = latest?.Bytes ?? repository.Bytes };
        FollowDecision Skip(FollowVerdict why) => new(
            repository, FollowStatus.Skipped, why.Code,
            why.Reason + (latest is null ? "" : listed.Site is not null ? "; this network has lost it"
                : "; an earlier revision is catalogued"));

        var isLost = _context.Lost.Contains(listed.Key);
        if (!isLost && revisions.Any(model => listed.Site is not null ||
            model.Entry.Revision == listed.Commit && model.Entry.Completeness == ModelFileSetCompleteness.Commit))
            return repository.IsGone ? Keep(FollowCode.Gone, "no longer listed") : Keep(null, "");
        if (!isLost && (repository.WasWithdrawn || _context.IsWithdrawn(listed)))
            return Skip(new(FollowCode.Withdrawn, "withdrawn from the catalogue"));
        if (repository.WasCatalogued && latest is null)
            return Skip(new(FollowCode.Missing, "was catalogued earlier, but this node has no entry for it now"));
        if (repository is { IsGone: true, Verdict.Code: FollowCode.Unchanged })
            return Keep(FollowCode.Gone, "no longer listed");
        if (verdict?.Code == FollowCode.Unchanged) return Keep(verdict.Code, verdict.Reason);
        if (FindObstacle(repository) is { } obstacle) return Skip(obstacle);
        // This includes an earlier commit, with which the current one can be compared only once it is catalogued.
        if (_context.Jobs[listed.Key].FirstOrDefault(job => !job.IsFinished) is { } running)
            return Queue(FollowCode.Downloading, running.WaitReason);
        if (repository.IsGone || listed.Commit.Length == 0) return Skip(new(FollowCode.Gone, "no longer available"));
        if (listed.IsGated && !_hasToken)
            return Skip(new(FollowCode.Gated, "gated: if its terms allow redistribution, set HF_TOKEN and run " +
                $"`weightswarm add {ShellQuoting.Quote(listed.Name)}" +
                (_rule.Hub == $"{HuggingFaceServerUrl.Public}" ? "`" : $" --hub {ShellQuoting.Quote(_rule.Hub)}`")));
        if (listed.Site is not null) verdict ??= new(FollowCode.Ready, isLost ? "this network has lost it" : "");
        var isStarted = _context.Jobs[listed.Key].Any(IsStalled);
        if (verdict is null) return Queue(FollowCode.Unchecked);
        return verdict.Code switch
        {
            FollowCode.Ready when !isStarted && repository.Bytes > _context.LargestDownloadBytes => Skip(new(
                FollowCode.NoRoom,
                $"larger than the {ByteSize.Format(_context.LargestDownloadBytes)} of donated space that this node " +
                "can use for a download")),
            FollowCode.Ready or FollowCode.NoSeeder => Queue(verdict.Code.Value, verdict.Reason),
            _ => Skip(verdict),
        };
    }

    /// <summary>Applies the owner's and the founder's restrictions.</summary>
    private FollowVerdict? FindObstacle(FollowedRepository repository)
    {
        var (name, commit, licence, _, likes, _, _) = repository.Listed;
        if (_rule.Exclude.FirstOrDefault(pattern => FollowRule.Matches(pattern, name)) is { } excluded)
            return new(FollowCode.Excluded, $"matches --exclude {excluded}");
        if (!name.StartsWith(_context.Scope ?? "", StringComparison.Ordinal))
            return new(FollowCode.Scope, $"outside this curator's scope, {_context.Scope}");
        if (commit.Length > 0 && !_rule.Accepts(licence))
            return new(FollowCode.Licence, licence.Length == 0
                ? "no recognised licence" : $"the licence {licence} is not accepted; see --licence");
        if (likes < _rule.MinLikes)
            return new(FollowCode.Likes, $"fewer than {Plural.Format(_rule.MinLikes, "like")}");
        if (_rule.MaxModelBytes > 0 && repository.Bytes > _rule.MaxModelBytes)
            return new(FollowCode.Size, $"larger than --max-size {ByteSize.Format(_rule.MaxModelBytes)}");
        if (_context.Declines.IsEmpty) return null;
        var attributes = _site?.Models.GetValueOrDefault(commit) is { } model
            ? new ModelFilterAttributes(model.Entry) : new ModelFilterAttributes(name, licence, repository.Bytes);
        return _context.Declines.FindMatchingRule(attributes) is { } rule
            ? new(FollowCode.Declined, $"this node declines it ({rule.Describe()}); see `weightswarm declined`")
            : null;
    }

    private IEnumerable<FollowDecision> ApplyBudgets(IEnumerable<FollowDecision> decisions)
    {
        var queuedBytes = 0L;
        foreach (var decision in decisions)
        {
            var bytes = queuedBytes + decision.Bytes;
            // A model keeps its share while its seeders sleep. A repair adds nothing to the catalogue.
            if (decision.Code is not (FollowCode.Ready or FollowCode.NoSeeder)
                || decision.Repository.ChargedBytes > 0 && _context.Jobs[decision.Repository.Key].Any(IsStalled)
                || _context.Lost.Contains(decision.Repository.Key)) yield return decision;
            else if (_rule.BudgetBytes > 0 && bytes > _rule.BudgetBytes - UsedBytes)
                yield return new(
                    decision.Repository, FollowStatus.Skipped, FollowCode.Budget,
                    $"does not fit in --budget {ByteSize.Format(_rule.BudgetBytes)}");
            else if (bytes > _context.CuratorBytes)
                yield return new(
                    decision.Repository, FollowStatus.Skipped, FollowCode.CuratorBudget,
                    "does not fit in this curator's budget");
            else
            {
                queuedBytes = bytes;
                yield return decision;
            }
        }
    }

    /// <summary>Whether a download's seeder left. Its files stay, so it still uses space and budget.</summary>
    private static bool IsStalled(FollowJob job) => job.Stored.Code == ErrorCode.SeederLeft;
}
