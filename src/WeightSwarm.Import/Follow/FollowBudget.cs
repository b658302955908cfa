using WeightSwarm.Core.Cluster.Views;

namespace WeightSwarm.Import.Follow;

/// <summary>
/// Accounts for a rule's budget. A download costs the bytes that no earlier revision of its repository has, for as long
/// as it runs or its entry is catalogued. A model that another curator adds in the rule's place costs the same.
/// </summary>
internal sealed class FollowBudget(FollowState state, FollowContext context)
{
    private const long DayMs = 86_400_000;

    private readonly FollowRule _rule = state.Rule;

    /// <summary>The part of the budget that is catalogued or being downloaded.</summary>
    public long UsedBytes { get; } =
        state.Repositories.Values.Sum(repository => ListCharges(repository, context).Sum(charge => charge.Value));

    /// <summary>The part of <see cref="UsedBytes"/> that was catalogued in the last 24 hours.</summary>
    public long IntakeBytes { get; } = state.Repositories.Values.Sum(repository => ListCharges(repository, context)
        .Where(charge => context.GetRevisions(repository)
            .Any(model => model.AddedMs > context.NowMs - DayMs && GetCommit(repository, model) == charge.Key))
        .Sum(charge => charge.Value));

    /// <summary>The part of the rule's budget that older models leave for new publications.</summary>
    public long ReservedBytes => _rule.AwaitsPublications ? GetReserve(_rule.BudgetBytes) : 0;

    /// <summary>Returns the part of a budget that is kept for new publications: a quarter.</summary>
    public static long GetReserve(long budgetBytes) => budgetBytes / 4;

    /// <summary>Charges the download of a repository's commit, which has the given total size.</summary>
    public static FollowedRepository Charge(FollowedRepository repository, long bytes, FollowContext context)
    {
        var (commit, cost) = (repository.Listed.Commit, repository.Head?.NewBytes ?? bytes);
        if (repository.Charges?.GetValueOrDefault(commit, -1) == cost) return repository;
        return repository with
        {
            ChargedBytes = bytes,
            Charges = ListCharges(repository, context).ToImmutableDictionary().SetItem(commit, cost),
        };
    }

    /// <summary>Charges in full the revisions whose downloads a restored backup does not record.</summary>
    public static FollowedRepository Recharge(
        FollowedRepository repository, UnrecordedPeriod? period, FollowContext context)
    {
        if (period is null) return repository;
        var charges = ListCharges(repository, context).ToImmutableDictionary();
        foreach (var model in context.GetRevisions(repository))
            if (model.AddedMs >= period.FromMs && model.AddedMs <= period.UntilMs
                && GetCommit(repository, model) is var commit && !charges.ContainsKey(commit))
            {
                charges = charges.Add(commit, model.Entry.Bytes);
                repository = repository with { ChargedBytes = model.Entry.Bytes, Charges = charges };
            }
        return repository;
    }

    /// <summary>
    /// Charges the models that the rule accepts, and that other curators have catalogued while it was in force.
    /// Curators who share a lab would otherwise add one budget each.
    /// </summary>
    public static FollowState ChargeShared(FollowState state, FollowPlan plan, FollowContext context)
    {
        return plan.IsSuspended ? state : state.Change(ChargeRevisions);

        FollowedRepository ChargeRevisions(FollowedRepository repository)
        {
            // The listing's record of the repository is charged for all its revisions.
            if (repository.IsDependency && state.Repositories.ContainsKey(repository.Listed.Name)) return repository;
            var revisions = context.GetRevisions(repository);
            foreach (var model in revisions.Where(one => state.IsShared(one) && context.GetSigner(one) != context.Self))
            {
                var commit = GetCommit(repository, model);
                if (repository.Charges?.ContainsKey(commit) == true || !plan.Accepts(repository, model.Entry)) continue;
                repository = repository with
                {
                    ChargedBytes = model.Entry.Bytes,
                    Charges = ListCharges(repository, context).ToImmutableDictionary()
                        .SetItem(commit, CountNewBytes(model, revisions)),
                };
            }
            return repository;
        }
    }

    /// <summary>Returns a revision's size without the files that it shares with the most similar other one.</summary>
    private static long CountNewBytes(ModelView model, IReadOnlyList<ModelView> revisions)
    {
        var ranges = model.Entry.SharedFiles?.Ranges ?? [];
        var sharedBytes = revisions.Max(
            other => ranges.Where(range => range.Other == other.Entry.ModelId).Sum(range => (double)range.Bytes));
        return (long)Math.Max(0, model.Entry.Bytes - sharedBytes);
    }

    /// <summary>Skips the queued downloads that do not fit. The decisions must be in rank order.</summary>
    public IEnumerable<FollowDecision> Apply(IEnumerable<FollowDecision> decisions)
    {
        var (left, curatorLeft) = (_rule.BudgetBytes - UsedBytes, context.CuratorBytes);
        foreach (var decision in decisions)
        {
            var repository = decision.Repository;
            if (!NeedsBudget(decision))
            {
                yield return decision;
                continue;
            }
            var isPublication = IsPublication(repository);
            var (reserved, curatorReserved) = isPublication ? (0, 0) : (ReservedBytes, context.CuratorReservedBytes);
            if (_rule.BudgetBytes > 0 && repository.NewBytes > left - reserved)
                yield return Skip(
                    repository, FollowCode.Budget, $"the budget of {ByteSize.Format(_rule.BudgetBytes)}",
                    fitsInReserve: repository.NewBytes <= left);
            // Other nodes check a curator's budget, and know only the size of each entry.
            else if (repository.Bytes > curatorLeft - curatorReserved)
                yield return Skip(
                    repository, FollowCode.CuratorBudget, "this curator's budget",
                    fitsInReserve: repository.Bytes <= curatorLeft);
            else
            {
                (left, curatorLeft) = (left - repository.NewBytes, curatorLeft - repository.Bytes);
                yield return decision;
            }
        }
    }

    /// <summary>Returns the smallest budget in which the rule's older models could have further bytes.</summary>
    public long GetBudgetFor(long bytes) => _rule.AddReserve(UsedBytes + bytes);

    /// <summary>Whether a repository may use what is reserved. Further checkpoints of a training run may not.</summary>
    private bool IsPublication(FollowedRepository repository)
    {
        if (!_rule.AwaitsPublications) return true;
        if (!repository.IsNew) return false;
        return repository.IsCorrection || QuietTime.GetMs(repository, context) == QuietTime.GetMinMs(context);
    }

    // A model keeps its share while its seeders sleep. A repair, another name or a small commit adds no weights.
    private bool NeedsBudget(FollowDecision decision) => decision.Code is FollowCode.Ready or FollowCode.NoSeeder
        && decision.Repository.Head is null or { SameAs: null, IsSmall: false }
        && !context.Lost.Contains(decision.Repository.Key)
        && !(decision.Repository.WasCharged && context.GetJobs(decision.Repository).Any(job => job.IsStalled));

    private static FollowDecision Skip(
        FollowedRepository repository, FollowCode code, string budget, bool fitsInReserve) => new(
        repository, FollowStatus.Skipped, code,
        fitsInReserve ? $"the rest of {budget} is kept for new releases" : $"does not fit in {budget}");

    /// <summary>Lists the charges that count now, by commit.</summary>
    private static IEnumerable<KeyValuePair<string, long>> ListCharges(
        FollowedRepository repository, FollowContext context)
    {
        if (!repository.WasCharged) return [];
        var revisions = context.GetRevisions(repository);
        // After the loss of the database, the catalogue is incomplete until a peer is reached.
        if (revisions.Count == 0 && repository.WasCatalogued && !repository.WasWithdrawn)
            return repository.Charges?.AsEnumerable() ?? [new(repository.Listed.Commit, repository.ChargedBytes)];
        var running = context.GetJobs(repository).Where(job => !job.IsFinished || job.IsStalled)
            .Select(job => KeyValuePair.Create(job.Commit, job.Stored.Bytes)).ToList();
        if (repository.Charges is { } charges)
            return charges.Where(charge =>
                context.GetAddedMs(charge.Key) is not null || running.Exists(job => job.Key == charge.Key));
        return revisions.Select(model => KeyValuePair.Create(GetCommit(repository, model), model.Entry.Bytes))
            .Concat(running).DistinctBy(charge => charge.Key);
    }

    private static string GetCommit(FollowedRepository repository, ModelView model) =>
        repository.Listed.IsOnSite ? repository.Key : model.Entry.Revision;
}
