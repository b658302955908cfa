using WeightSwarm.Control.Replies;
using WeightSwarm.Import.Follow;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Adding;

/// <summary>Describes follow rules in the same words for the CLI and the dashboard.</summary>
public static class FollowFormatter
{
    /// <summary>Summarises a rule's progress, intake rate and last check.</summary>
    public static string FormatProgress(FollowRuleInfo rule, DateTimeOffset now) =>
        $"{rule.Preserved} preserved, {FormatArriving(rule)}{rule.Queued} queued, {rule.Skipped} skipped; "
        + (rule.IntakeBytesPerDay == 0 ? "" : $"{ByteSize.FormatCompact(rule.IntakeBytesPerDay)} added in 24 hours; ")
        + "checked " + DurationFormatter.FormatAge(
            now - DateTimeOffset.FromUnixTimeMilliseconds((long)rule.CheckedMs), TimeSpan.FromMinutes(1));

    /// <summary>Lists the options that restrict a rule, and the use of its budget.</summary>
    public static string FormatOptions(FollowRuleInfo rule)
    {
        var options = rule.Options ?? new();
        string?[] parts =
        [
            rule.SiteKey.Length == 0 ? null : $"key {rule.SiteKey}",
            options.BudgetBytes == 0 ? "no budget"
                : $"{ByteSize.Format(rule.BudgetUsedBytes)} of {ByteSize.Format(options.BudgetBytes)} used",
            options.MaxModelBytes == 0 ? null : $"up to {ByteSize.FormatCompact(options.MaxModelBytes)} each",
            options.MinLikes == 0 ? null : $"at least {Plural.Format(options.MinLikes, "like")}",
            options.Copies == 0 ? null : Plural.Format(options.Copies, "copy", "copies"),
            options.Licences is ["*"] ? "any licence" : $"licences: {string.Join(", ", options.Licences)}",
            options.Exclude.Count == 0 ? null : $"excluding {string.Join(", ", options.Exclude)}",
        ];
        return string.Join("; ", parts.OfType<string>());
    }

    /// <summary>States what a rule would add, and whether the network has room for it.</summary>
    public static string FormatPreview(FollowRuleInfo rule, FollowPreview preview) =>
        $"{Plural.Format(rule.Queued, "model")} to add, {ByteSize.Format(rule.QueuedBytes)}; " +
        $"{rule.Preserved} already preserved, {FormatArriving(rule)}{rule.Skipped} skipped."
        + (rule.Queued == 0 ? "" : " The network "
            + (preview.LackingBytes == 0 ? "has room" : $"lacks {ByteSize.Format(preview.LackingBytes)}")
            + $" for {Plural.Format(preview.Copies, "copy", "copies")} of each.")
        + (rule.Once ? "" : " Future releases are published without asking." + FormatReserve(preview));

    private static string FormatArriving(FollowRuleInfo rule) => rule.Arriving > 0 ? $"{rule.Arriving} arriving, " : "";

    private static string FormatReserve(FollowPreview preview) => preview.ReservedBudgetBytes == 0 ? ""
        : $" Older models leave {ByteSize.Format(preview.ReservedBudgetBytes)} of the budget for new releases.";

    /// <summary>Returns a repository's state with its reason.</summary>
    public static string FormatState(FollowedModelInfo model) =>
        (model.GetCode() == FollowCode.Downloading ? model.Code : model.State)
        + (model.Reason.Length > 0 ? $": {model.Reason}" : "");
}
