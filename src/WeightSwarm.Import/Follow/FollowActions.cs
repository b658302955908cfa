using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Follow;

/// <summary>Creates the actions that fix the problems of a follow rule.</summary>
internal static class FollowActions
{
    public static RemedyAction CheckNow { get; } = new(RemedyActionKind.CheckRules, "follow --now", "Try again now");

    public static RemedyAction Show(FollowRule rule) =>
        new(RemedyActionKind.ShowRules, "follow --wide", "Show the reasons") { Subjects = [rule.Source] };

    public static RemedyAction Resume(FollowRule rule) =>
        Change(RemedyActionKind.ResumeRule, rule, "", $"Follow {rule.Source} again");

    public static RemedyAction SetBudget(FollowRule rule, string size) =>
        Change(RemedyActionKind.SetRuleBudget, rule, $" --budget {size}", $"Raise the budget to {size}", size);

    public static RemedyAction Exclude(FollowRule rule, string name) => Change(
        RemedyActionKind.ExcludeFromRule, rule, $" --exclude {ShellQuoting.Quote(name)}", $"Do without {name}", name);

    public static RemedyAction Unfollow(FollowRule rule) =>
        new(RemedyActionKind.Unfollow, $"unfollow {ShellQuoting.Quote(rule.Source)}", $"Stop following {rule.Source}")
        {
            Subjects = [rule.Source],
        };

    /// <summary>Adds a repository's head as the rule would.</summary>
    public static RemedyAction Add(FollowRule rule, string name, string licence = "")
    {
        var hub = MissedPublications.FormatHub(rule);
        var arguments = $"add {ShellQuoting.Quote(name)}"
            + (licence.Length == 0 ? "" : $" --licence {ShellQuoting.Quote(licence)}")
            + (rule.Copies == 0 ? "" : FormattableString.Invariant($" --copies {rule.Copies}")) + hub;
        return new(RemedyActionKind.Add, arguments, $"Add {name}")
        {
            Subjects = [name],
            Value = hub.Length == 0 ? "" : rule.Hub,
            Licence = licence,
            Copies = rule.Copies,
        };
    }

    private static RemedyAction Change(
        RemedyActionKind kind, FollowRule rule, string options, string label, string value = "") =>
        new(kind, $"follow {ShellQuoting.Quote(rule.Source)}{options}", label)
        {
            Subjects = [rule.Source],
            Value = value,
        };
}
