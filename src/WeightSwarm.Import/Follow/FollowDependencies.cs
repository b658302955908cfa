using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Dependencies;

namespace WeightSwarm.Import.Follow;

/// <summary>
/// Makes a rule want what its models need, without I/O. A dependency becomes one of the rule's repositories, so the
/// same budget, licences and exclusions apply to it.
/// </summary>
internal static class FollowDependencies
{
    /// <summary>Sets <see cref="FollowedRepository.Need"/>, and adds and removes the unlisted dependencies.</summary>
    public static FollowState Update(FollowState state, FollowPlan plan, FollowContext context)
    {
        if (state.Rule.IsMirror || plan.IsSuspended) return state;
        var needed = FindNeeded(state, plan, context);
        var unneeded = state.Repositories.Values.Where(one => one.IsDependency && !needed.ContainsKey(one.Key));
        var all = state.Repositories.SetItems(needed);
        // A download stays on record, because it counts against the budget.
        foreach (var one in unneeded)
            all = one.WasCharged ? all.SetItem(one.Key, one with { Need = null }) : all.Remove(one.Key);
        foreach (var one in state.ListOwn().Where(one => !needed.ContainsKey(one.Key) && IsNeedRevoked(one)))
        {
            // Without the need, a repository without weights gets another verdict.
            var verdict = one.Verdict?.Code == FollowCode.Ready ? null : one.Verdict;
            all = all.SetItem(one.Key, one with { Need = null, Verdict = verdict });
        }
        return state with { Repositories = all };

        // A lack of budget does not count, because the needed repository may be its cause.
        bool IsNeedRevoked(FollowedRepository repository)
        {
            if (repository.Need is not { } need || !state.Repositories.TryGetValue(need.By, out var user)) return false;
            return user.WasWithdrawn || plan.IsLeftOutByOwner(user);
        }
    }

    private static Dictionary<string, FollowedRepository> FindNeeded(
        FollowState state, FollowPlan plan, FollowContext context)
    {
        var needed = new Dictionary<string, FollowedRepository>();
        var listed = state.ListOwn().Where(one => !one.IsGone)
            .ToLookup(one => one.Name, StringComparer.OrdinalIgnoreCase);
        var queued = plan.Decisions.Where(MayBeAdded).Select(one => one.Repository.Key).ToHashSet();
        foreach (var (root, references, isDue) in ListRoots(plan, context))
        {
            var walk = new DependencyWalk(context.Catalogue);
            walk.Skip(root.Name);
            walk.Add(root.Name, references);
            foreach (var (by, reference) in walk.Visit())
            {
                var repository = listed[reference].FirstOrDefault() ?? FindUnlisted(reference, state, context);
                if (repository is null) continue;
                var need = new RepositoryNeed(by, isDue && context.Catalogue.Has(by));
                if (needed.GetValueOrDefault(repository.Key)?.Need is not { IsDue: true })
                    needed[repository.Key] = Want(repository, need, root.IsNew);
                if (queued.Contains(repository.Key)) walk.Add(reference, repository.Requires ?? []);
            }
        }
        return needed;
    }

    // Until a dependency is due, its own dependencies may take its share of the budget. Dropping them would free that
    // share, and they would be found and looked up again without end.
    private static bool MayBeAdded(FollowDecision decision) => decision.Status == FollowStatus.Queued || decision is
    {
        Code: FollowCode.Budget or FollowCode.CuratorBudget, Repository: { IsDependency: true, Need.IsDue: false },
    };

    /// <summary>Lists the direct dependencies of the rule's catalogued and queued commits.</summary>
    private static IEnumerable<(FollowedRepository Root, List<string> References, bool IsDue)> ListRoots(
        FollowPlan plan, FollowContext context)
    {
        foreach (var decision in plan.Decisions.OrderByDescending(one => one.Repository.IsNew))
        {
            var root = decision.Repository;
            if (root.IsDependency) continue;
            var read = root.Requires ?? [];
            List<string> due = decision.Status == FollowStatus.Preserved ? [.. read] : [];
            // The hub's files take precedence, because an older version recorded no revisions.
            if (context.GetRevisions(root).Any(model => DependencyCatalogue.MayNeedOthers(model.Entry)))
                due.AddRange(DependencyWalk.ListReferences(context.Catalogue.FindCurrent(root.Name)?.Related)
                    .Except(due.ConvertAll(reference => ModelReference.Parse(reference).Name)));
            if (due.Count > 0 && !plan.IsLeftOutByOwner(root)) yield return (root, due, true);
            if (decision.Status == FollowStatus.Queued && !read.IsEmpty) yield return (root, read.ToList(), false);
        }
    }

    /// <summary>Returns the record of a dependency outside the listing; null if the rule need not add it.</summary>
    private static FollowedRepository? FindUnlisted(string reference, FollowState state, FollowContext context)
    {
        // A round of `add` publishes only what its pattern names.
        if (state.Rule.IsOnce) return null;
        var known = state.Repositories.GetValueOrDefault(DependencyWalk.GetKey(reference));
        if (context.Catalogue.HasAllFiles(reference)) return known is { WasCharged: true } ? known : null;
        var unread = new ListedRepository(ModelReference.Parse(reference).Name, "", "", false, 0, 0, 0);
        return known ?? new(unread with { Reference = reference }, context.NowMs, IsNew: false);
    }

    private static FollowedRepository Want(FollowedRepository repository, RepositoryNeed need, bool isForPublication)
    {
        var lackedWeights = repository.Verdict == CommitInspector.NoWeights;
        // Code or a tokenizer is part of the publication that needs it. A base model must leave the publications'
        // reserve.
        var mayBePartOfPublication =
            repository.IsDependency ? repository.Head is { LacksWeights: true } : lackedWeights;
        var isListedPublication = repository is { IsNew: true, IsDependency: false };
        return repository with
        {
            Need = need,
            IsNew = mayBePartOfPublication ? repository.IsNew || isForPublication : isListedPublication,
            Verdict = lackedWeights ? null : repository.Verdict,
        };
    }
}
