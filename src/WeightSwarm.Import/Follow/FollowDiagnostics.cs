using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Follow;

/// <summary>Reports the follow rules that keep failing, find nothing, or leave models out against their will.</summary>
internal sealed class FollowDiagnostics(FollowStore store, FollowLoop loop, SwarmHandle swarm, Clock clock)
    : IDiagnosticSource
{
    // Half an hour, which outlasts a rate limit.
    private const int MaxUselessChecks = 6;

    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot)
    {
        foreach (var (path, error) in store.Unreadable)
            yield return new(
                DiagnosticKinds.FollowFailing, path, $"The follow rule in '{path}' cannot be read: {error}",
                $"Follow its organisation again, or delete it with " +
            $"`{ContainerEnvironment.Sudo}rm {ShellQuoting.Quote(path)}`");
        if (loop.SaveError.Length > 0)
            yield return new(
                DiagnosticKinds.FollowFailing, "",
                $"The progress of the follow rules cannot be saved: {loop.SaveError}",
                "Check the free space and permissions of the state folder");
        foreach (var follower in store.All)
            foreach (var problem in Check(follower, clock.Now, swarm.Timings.FollowMs, $"{snapshot?.Self.ShortId}"))
                yield return problem;
    }

    /// <summary>Lists one rule's problems, given the interval between checks and this node's short id.</summary>
    internal static IEnumerable<Diagnostic> Check(Follower follower, Instant now, long checkMs, string self)
    {
        if (follower.Plan is not { } plan) yield break;
        if (CheckFailures(follower, plan, now, MaxUselessChecks * checkMs) is { } failing) yield return failing;
        if (follower.Rule.IsOnce || plan.IsSuspended) yield break;
        foreach (var missed in MissedPublications.Describe(follower.State, plan, self)) yield return missed;
        if (CheckLimits(follower.Rule, plan, self) is { } limited) yield return limited;
    }

    /// <summary>Says how to raise the limit that a code names, so that the repositories fit.</summary>
    internal static RemedyList SuggestLimit(
        FollowCode code, IReadOnlyList<FollowedRepository> skipped, FollowRule rule, FollowPlan plan, string self)
    {
        var queued = plan[FollowCode.Ready].Concat(plan[FollowCode.NoSeeder]).Select(one => one.Repository);
        return code switch
        {
            FollowCode.Budget => FollowActions
                .SetBudget(rule, RoundUp(plan.Budget.GetBudgetFor(skipped.Concat(queued).Sum(one => one.NewBytes))))
                .Suggest(command => $"Raise the budget with {command}"),
            FollowCode.CuratorBudget =>
                $"Ask the founder to raise the budget of {self} by " +
                $"{RoundUp(rule.AddReserve(skipped.Sum(one => one.Bytes)))}; see `weightswarm network curator list`",
            _ => SuggestDonation(RoundUp(skipped.Max(one => one.Bytes))),
        };

        static RemedyList SuggestDonation(string size) => RemedyAction.DonateMore.Suggest(
            command => $"Donate {size} more with {command}, where SIZE is the folder's new total",
            $"The rule needs {size} more");
    }

    private static Diagnostic? CheckFailures(Follower follower, FollowPlan plan, Instant now, long maxUselessMs)
    {
        var (rule, state) = (follower.Rule, follower.State);
        Diagnostic Create(string text, RemedyList remedy) => new(
            DiagnosticKinds.FollowFailing, rule.Source, $"Following {rule.Source} {text}",
            remedy.Or(
                FollowActions.Unfollow(rule).Suggest(
                    command => $"or remove the rule with {command}",
                    "This cancels its downloads. Its models stay in the catalogue"),
                ", "));

        if (plan.IsSuspended)
            return Create(
                $"is suspended: {plan.Suspension}",
                rule.IsOnce ? "Add the models again" : FollowActions.Resume(rule).Suggest(
                    command => $"Once this node is a curator here, resume it with {command}",
                    "Once this node is a curator here"));
        static RemedyList SuggestCheck(string start) => FollowActions.CheckNow.Suggest(
            command => $"{start} {command} (which also restarts any download that you cancelled)",
            "This also restarts any download that you cancelled");
        var retry = SuggestCheck("Fix the cause, then wait for the next attempt or run");
        if (follower.Failures >= MissedPublications.MinFailures)
            return Create($"keeps failing: {follower.Error}", retry);
        if (now.MonotonicMs - follower.DueSinceMs > maxUselessMs)
            return Create(
                $"has had no answer from {rule.Hub} lately" + (follower.WaitReason is [_, ..] wait ? $": {wait}" : ""),
                "Check that this machine can reach it, and that other programs do not use up its rate limit");
        if (follower.Successor is { } successor)
            return Create(
                $"no longer finds its models, which now belong to {successor}",
                $"Preview following that with `{rule.WithOrganisation(successor).Command}" +
                $"{MissedPublications.FormatHub(rule)} --dry-run`");
        if (rule.AwaitsPublications && state.IsSourceEmpty && now.UnixMs - state.EmptySinceMs > maxUselessMs)
            return Create(
                $"finds no public model on {rule.Hub}",
                "Check its spelling and whether it has been renamed or deleted. Follow its current name");
        if (plan[FollowCode.Missing].ToList() is [_, ..] missing)
            return Create(
                $"has lost the catalogue entries of {FormatNames(missing)}",
                SuggestCheck("If they do not return from other nodes, add them again with"));
        var failed = plan[FollowCode.Failed]
            .Where(one => one.Repository.Failures >= MissedPublications.MinFailures && !IsPublication(one, rule))
            .ToList();
        return failed.Count > 0 ? Create($"keeps failing for {FormatNames(failed)}: {failed[0].Reason}", retry) : null;
    }

    private static Diagnostic? CheckLimits(FollowRule rule, FollowPlan plan, string self)
    {
        var byLimit = new[] { FollowCode.Budget, FollowCode.CuratorBudget, FollowCode.NoRoom }
            .Select(code => plan[code].Where(one => !IsPublication(one, rule)).ToList())
            .Where(models => models.Count > 0).ToList();
        var unexpected = byLimit.Select(models => models.FindAll(one => !IsBeyondChosenBudget(one, rule, plan)))
            .FirstOrDefault(models => models.Count > 0);
        var skipped = unexpected ?? byLimit.FirstOrDefault();
        if (skipped is not [{ Code: { } code }, ..]) return null;
        var share = rule.AwaitsPublications ? "the older models' share of " : "";
        var cause = code switch
        {
            FollowCode.Budget => $"has used {share}its budget of {ByteSize.Format(rule.BudgetBytes)}",
            FollowCode.CuratorBudget => $"has used {share}this curator's budget",
            _ => "has too little donated space",
        };
        var kind = DiagnosticKinds.FollowLimited;
        return new Diagnostic(
            unexpected is null ? kind with { Severity = Severity.Note } : kind, rule.Source,
            $"Following {rule.Source} {cause}, and skips {FormatNames(skipped)} " +
            $"({ByteSize.Format(skipped.Sum(one => one.Bytes))})",
            SuggestLimit(code, [.. skipped.Select(one => one.Repository)], rule, plan, self).Or(
                "To do without them, narrow the rule with " +
                $"--max-size{(rule.IsMirror ? "" : ", --min-likes")} or --exclude"))
        {
            Items = [.. skipped.Select(one => one.Repository.Name)],
        };
    }

    /// <summary>
    /// Whether an older model is left out by the budget that the owner chose. That is no failure: most volunteers have
    /// room for only part of a lab. A mirror's new model, or one that another model needs, is still a problem.
    /// </summary>
    private static bool IsBeyondChosenBudget(FollowDecision skipped, FollowRule rule, FollowPlan plan)
    {
        if (!rule.AwaitsPublications || rule.BudgetBytes == 0 || skipped.Repository.Need is not null) return false;
        var leftBytes = rule.BudgetBytes - plan.ReservedBudgetBytes - plan.UsedBytes;
        return skipped.Code == FollowCode.Budget || skipped.Repository.NewBytes > leftBytes;
    }

    // A new publication is a problem of its own.
    private static bool IsPublication(FollowDecision decision, FollowRule rule) =>
        rule.AwaitsPublications && decision.Repository is { IsNew: true, IsDependency: false };

    private static string FormatNames(List<FollowDecision> models) =>
        SentenceFormatter.JoinFirst([.. models.Select(one => one.Repository.Name)]);

    private static string RoundUp(long bytes) => bytes < 1_000_000_000
        ? FormattableString.Invariant($"{bytes / 1_000_000 + 1}MB")
        : FormattableString.Invariant($"{bytes / 1_000_000_000 + 1}GB");
}
