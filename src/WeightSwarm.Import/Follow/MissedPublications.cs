using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Import.Follow;

/// <summary>
/// Finds the new publications that a rule has not preserved, for a reason that its owner did not choose. The finding is
/// stored, so that it is one problem and one notification however often the repository is inspected.
/// </summary>
internal static class MissedPublications
{
    /// <summary>The failed attempts after which a failure is reported.</summary>
    public const int MinFailures = 4;

    private const int MaxDescribed = 50;

    // A day for an upload to finish, and a week for the owner to read about a publication that has gone.
    private const int IncompleteChecks = 288, GoneChecks = 7 * 288;

    /// <summary>Sets <see cref="FollowedRepository.Missed"/> from a plan.</summary>
    public static FollowState Record(FollowState state, FollowPlan plan, FollowContext context)
    {
        if (!state.Rule.AwaitsPublications || plan.IsSuspended) return state;
        var decisions = plan.Decisions.ToDictionary(decision => decision.Repository.Key);
        return state.Change(repository => decisions.TryGetValue(repository.Key, out var decision)
            ? repository with { Missed = Find(decision, state.Rule, plan, context) } : repository);
    }

    /// <summary>Returns a problem for each missed publication.</summary>
    public static IEnumerable<Diagnostic> Describe(FollowState state, FollowPlan plan, string self)
    {
        var missed = state.Repositories.Values.Where(one => one.Missed is not null)
            .OrderByDescending(one => one.SeenMs).ThenBy(one => one.Name, StringComparer.Ordinal).ToList();
        foreach (var repository in missed.Take(MaxDescribed)) yield return Describe(repository, state.Rule, plan, self);
        if (missed.Count > MaxDescribed)
            yield return new(
                DiagnosticKinds.FollowMissed, state.Rule.Source,
                $"Following {state.Rule.Source} has also missed {missed.Count - MaxDescribed} earlier releases",
                FollowActions.Show(state.Rule).Suggest(command => $"{command} gives the reasons"))
            {
                Items = [.. missed.Skip(MaxDescribed).Select(one => one.Name)],
            };
    }

    /// <summary>Returns the command that adds a repository's head as the rule would.</summary>
    public static string FormatAdd(FollowRule rule, string name, string licence = "") =>
        FollowActions.Add(rule, name, licence).Command;

    /// <summary>Returns the option that names a rule's hub, with a leading space; empty for Hugging Face.</summary>
    public static string FormatHub(FollowRule rule) =>
        // A mirrored site gets no access token, but the server after --hub does.
        rule.IsMirror ? "" : HubServerUrl.FormatOption(rule.Hub);

    private static FollowVerdict? Find(FollowDecision decision, FollowRule rule, FollowPlan plan, FollowContext context)
    {
        var repository = decision.Repository;
        var isOldPublication = !repository.IsNew && repository.NewOwner is null;
        if (decision.Status == FollowStatus.Preserved || isOldPublication || repository.IsDependency
            || decision.Code is FollowCode.Withdrawn or FollowCode.Cancelled or FollowCode.Missing
            || plan.IsLeftOutByOwner(repository)) return null;
        if (repository.IsGone && decision.Status == FollowStatus.Skipped)
        {
            var wasPublication = repository.Verdict?.Code != FollowCode.Incomplete;
            return wasPublication && context.NowMs - repository.GoneMs < GoneChecks * context.CheckMs
                ? new(FollowCode.Gone, "it is no longer public") : null;
        }
        var ageMs = context.NowMs - repository.SeenMs;
        var isMissed = decision.Code switch
        {
            // The card is often the last file of an upload.
            FollowCode.Licence => repository.Licence.Length > 0 || ageMs >= QuietTime.GetMinMs(context),
            FollowCode.Incomplete =>
                repository.Verdict != CommitInspector.NoWeights && ageMs >= IncompleteChecks * context.CheckMs,
            FollowCode.Failed => repository.Failures >= MinFailures,
            FollowCode.Waiting =>
                !repository.IsCorrection && QuietTime.GetMs(repository, context) > QuietTime.GetMinMs(context),
            _ => decision.Status == FollowStatus.Skipped,
        };
        if (isMissed) return decision.Code is { } code ? new(code, decision.Reason) : null;
        return decision.Code == FollowCode.Downloading && repository.Missed?.Code != FollowCode.Failed
            ? null : repository.Missed;
    }

    private static Diagnostic Describe(FollowedRepository repository, FollowRule rule, FollowPlan plan, string self)
    {
        var (name, code, reason) = (repository.Name, repository.Missed!.Code, repository.Missed.Reason);
        var add = FormatAdd(rule, name);
        RemedyList SuggestAdd(string start, string note, string licence = "") => FollowActions.Add(rule, name, licence)
            .Suggest(command => $"{start} {command}", note).WithButtonsIf(!rule.IsMirror);
        RemedyList remedy = code switch
        {
            FollowCode.Licence => SuggestAdd(
                "Read its licence, and if that allows redistribution, run",
                "Only if its licence allows redistribution",
                repository.Licence.Length > 0 ? repository.Licence : ModelLicence.Other),
            FollowCode.Gated => $"If its terms allow redistribution, accept them, set HF_TOKEN and run `{add}`",
            FollowCode.NewOwner => $"Only if you trust its new owner, make it the model of that name with `{add}`",
            FollowCode.Scope => SuggestAdd("Propose it to the other curators with", "The other curators then decide"),
            FollowCode.Budget or FollowCode.CuratorBudget or FollowCode.NoRoom =>
                FollowDiagnostics.SuggestLimit(code.Value, [repository], rule, plan, self),
            FollowCode.Gone => "If somebody has a copy, add its folder with `weightswarm add PATH`",
            _ => SuggestAdd(
                "To add it as it is now, or to see why that fails, run",
                "This adds it as it is now, or shows why that fails"),
        };
        var isLimit = code is FollowCode.Budget or FollowCode.CuratorBudget or FollowCode.NoRoom;
        return new(
            isLimit ? DiagnosticKinds.FollowLimited : DiagnosticKinds.FollowMissed, name,
            $"The latest release of {name} is not preserved: {(code == FollowCode.Gated ? "it is gated" : reason)}",
            remedy.Or(FollowActions.Exclude(rule, name).Suggest(command => $"To do without it, run {command}")));
    }
}
