using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Follow;

/// <summary>Reports the follow rules that keep failing, or that skip models for lack of budget or space.</summary>
internal sealed class FollowDiagnostics(FollowStore store, FollowLoop loop) : IDiagnosticSource
{
    private const int MinFailures = 4;

    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot)
    {
        foreach (var (path, error) in store.Unreadable)
            yield return new(
                DiagnosticKinds.FollowFailing, path, $"The follow rule in '{path}' cannot be read: {error}",
                $"Follow its organisation again, or delete it with `sudo rm {ShellQuoting.Quote(path)}`");
        if (loop.SaveError.Length > 0)
            yield return new(
                DiagnosticKinds.FollowFailing, "",
                $"The progress of the follow rules cannot be saved: {loop.SaveError}",
                "Check the free space and permissions of the state folder");
        foreach (var follower in store.All)
        {
            if (follower.Plan is not { } plan) continue;
            if (CheckFailures(follower, plan) is { } failing) yield return failing;
            if (CheckLimits(follower.Rule, plan, snapshot) is { } limited) yield return limited;
        }
    }

    private static Diagnostic? CheckFailures(Follower follower, FollowPlan plan)
    {
        var rule = follower.Rule;
        Diagnostic Create(string text, string remedy) => new(
            DiagnosticKinds.FollowFailing, rule.Source, $"Following {rule.Source} {text}",
            $"{remedy}, or remove the rule with `weightswarm unfollow {ShellQuoting.Quote(rule.Source)}`");

        if (plan.Suspension.Length > 0)
            return Create(
                $"is suspended: {plan.Suspension}",
                rule.IsOnce
                    ? "Add the models again" : $"Once this node is a curator here, resume it with `{rule.Command}`");
        const string RetryAll = "`weightswarm follow --now` (which also restarts any download that you cancelled)";
        const string Retry = $"Fix the cause, then wait for the next attempt or run {RetryAll}";
        if (follower.Failures >= MinFailures) return Create($"keeps failing: {follower.Error}", Retry);
        if (plan[FollowCode.Missing].ToList() is [_, ..] missing)
            return Create(
                $"has lost the catalogue entries of {FormatNames(missing)}",
                $"If they do not return from other nodes, add them again with {RetryAll}");
        var failed = plan[FollowCode.Failed].Where(one => one.Repository.Failures >= MinFailures).ToList();
        return failed.Count > 0 ? Create($"keeps failing for {FormatNames(failed)}: {failed[0].Reason}", Retry) : null;
    }

    private static Diagnostic? CheckLimits(FollowRule rule, FollowPlan plan, DiagnosticSnapshot? snapshot)
    {
        var skipped = new[] { FollowCode.Budget, FollowCode.CuratorBudget, FollowCode.NoRoom }
            .Select(code => plan[code].ToList()).FirstOrDefault(models => models.Count > 0);
        if (skipped is null || rule.IsOnce || plan.Suspension.Length > 0) return null;
        var bytes = skipped.Sum(one => one.Bytes);
        var needed = bytes + plan[FollowCode.Ready].Concat(plan[FollowCode.NoSeeder]).Sum(one => one.Bytes);
        var (cause, remedy) = skipped[0].Code switch
        {
            FollowCode.Budget => (
                $"has used its budget of {ByteSize.Format(rule.BudgetBytes)}",
                $"Raise it with `{rule.Command} --budget {RoundUp(plan.UsedBytes + needed)}`"),
            FollowCode.CuratorBudget => (
                "has used this curator's budget",
                $"Ask the founder to raise the budget of {snapshot?.Self.ShortId} by {RoundUp(bytes)}; " +
                "`weightswarm network curator list` shows it"),
            _ => (
                "has too little donated space on this node",
                $"Donate {RoundUp(skipped.Max(one => one.Bytes))} more with `weightswarm donate SIZE PATH`, where " +
                "SIZE is the folder's new total"),
        };
        return new Diagnostic(
            DiagnosticKinds.FollowLimited, rule.Source,
            $"Following {rule.Source} {cause}, and skips {FormatNames(skipped)} ({ByteSize.Format(bytes)})",
            $"{remedy}. To do without them, narrow the rule with --max-size" +
            $"{(rule.Site is null ? ", --min-likes" : "")} or --exclude")
        {
            Items = [.. skipped.Select(one => one.Repository.Name)],
        };
    }

    private static string FormatNames(List<FollowDecision> models) =>
        SentenceFormatter.JoinFirst([.. models.Select(one => one.Repository.Name)]);

    private static string RoundUp(long bytes) => bytes < 1_000_000_000
        ? FormattableString.Invariant($"{bytes / 1_000_000 + 1}MB")
        : FormattableString.Invariant($"{bytes / 1_000_000_000 + 1}GB");
}
