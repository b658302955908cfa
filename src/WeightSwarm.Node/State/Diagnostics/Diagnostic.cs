using System.Text.RegularExpressions;
using WeightSwarm.Core.Replication.Planning.Alerts;

namespace WeightSwarm.Node.State.Diagnostics;

/// <summary>
/// A kind of problem. The name is stable and in kebab-case, because programs compare it.
/// <c>Brief</c> is a lower-case clause of at most 40 characters.
/// </summary>
public sealed record DiagnosticKind(string Name, Severity Severity, string Brief)
{
    /// <summary>
    /// Whether the problem also appears in the <c>warnings</c> of <c>status --json</c>. Programs may raise alerts from
    /// that list, so it contains only failures on this machine.
    /// </summary>
    public bool IsWarning { get; init; }

    /// <summary>The brief for one of the problem's items; null if that is <see cref="Brief"/>.</summary>
    public string? ItemBrief { get; init; }

    /// <summary>The title of a worse stage of the problem, which is notified again; null for other stages.</summary>
    public string? EscalationTitle { get; init; }

    /// <summary>Orders problems by severity and then by stage. The worst has the highest number.</summary>
    internal int Rank => 2 * (int)Severity + (EscalationTitle is null ? 0 : 1);
}

/// <summary>
/// A current problem, described for the machine's owner. <c>About</c> is the affected folder, model or node (empty for
/// this node); together with <c>Kind</c> it identifies the problem. <c>Text</c> says what is affected and what was
/// observed, without a final full stop. <c>Remedies</c> are the ways to fix it.
/// </summary>
public sealed partial record Diagnostic(DiagnosticKind Kind, string About, string Text, RemedyList Remedies)
{
    /// <summary>The <see cref="Remedies"/> as sentences, with commands in backticks.</summary>
    public string Remedy => Remedies.Text;

    /// <summary>When the problem was first seen, in Unix milliseconds; 0 for just now.</summary>
    public long SinceMs { get; init; }

    /// <summary>The affected models or other items. Each item that is added triggers a notification.</summary>
    public IReadOnlyList<string> Items { get; init; } = [];

    /// <summary>
    /// The <see cref="Items"/>, or else the <c>About</c>, for which no notification is due yet, because the cause may
    /// be an ordinary night.
    /// </summary>
    public IReadOnlyList<string> Deferred { get; init; } = [];

    /// <summary>Whether this is a note on what remains to be done in a young network.</summary>
    public bool IsNextStep { get; init; }

    /// <summary>The first command in the remedy, ready to paste into a shell; empty if there is none.</summary>
    public string Command => QuotedRegex().Matches(Remedy).Select(quoted => quoted.Groups[1].Value)
        .FirstOrDefault("");

    internal Diagnostic WithState(AlertState state) =>
        state == AlertState.Deferred ? this with { Deferred = [About] } : this;

    /// <summary>Sets the items. One that is listed several times is deferred only if it is never due.</summary>
    internal Diagnostic WithItems(IReadOnlyList<(string Item, AlertState State)> items) => this with
    {
        Items = [.. items.Select(each => each.Item)],
        Deferred =
        [
            .. items.GroupBy(each => each.Item).Where(item => item.All(each => each.State == AlertState.Deferred))
                .SelectMany(item => item.Select(each => each.Item)),
        ],
    };

    /// <summary>Returns the problem description and its remedy on one line.</summary>
    public override string ToString() => $"{Text}. {Remedy}";

    [GeneratedRegex("`([^`]+)`")]
    private static partial Regex QuotedRegex();
}
