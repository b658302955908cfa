using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>
/// A problem that the owner is notified of once per affected item. <c>About</c> names the item: a folder, model or
/// node. It is empty if the problem affects this node.
/// </summary>
public sealed record Alert(Diagnostic Diagnostic, string About)
{
    /// <summary>Identifies the alert from one run of the diagnostics to the next.</summary>
    internal (string Name, string About) Key => (Diagnostic.Kind.Name, About);

    /// <summary>Whether it is too early to send the alert. One that was already sent is not resolved either.</summary>
    internal bool IsDeferred { get; init; }

    /// <summary>
    /// The alert's description. If the problem lists affected folders, models or nodes, the text names only the one
    /// that this alert is about.
    /// </summary>
    internal string Text => Diagnostic.Items.Count == 0 ? Diagnostic.Text : DescribeItem(Diagnostic.Kind);

    /// <summary>Whether the problem is at its worst stage, which gets an alert of its own.</summary>
    internal bool IsEscalated => Diagnostic.Kind.EscalationTitle is not null;

    /// <inheritdoc cref="DiagnosticKind.Rank"/>
    internal int Rank => Diagnostic.Kind.Rank;

    internal string DescribeItem(DiagnosticKind kind) => $"{About}: {kind.ItemBrief ?? kind.Brief}";

    /// <summary>
    /// Returns the distinct alerts for diagnostics, worst first. Skips a diagnostic of the lowest severity unless it
    /// has <see cref="Diagnostic.Items"/>.
    /// </summary>
    internal static IReadOnlyList<Alert> FromDiagnostics(IEnumerable<Diagnostic> diagnostics) =>
    [
        .. diagnostics.Where(diagnostic => diagnostic.Kind.Severity > Severity.Note || diagnostic.Items.Count > 0)
            .OrderByDescending(diagnostic => diagnostic.Kind.Rank)
            .SelectMany(diagnostic =>
            {
                var deferred = diagnostic.Deferred.ToHashSet();
                return diagnostic.Items.DefaultIfEmpty(diagnostic.About)
                    .Select(item => new Alert(diagnostic, item) { IsDeferred = deferred.Contains(item) });
            })
            .DistinctBy(alert => alert.Key),
    ];
}

/// <summary>
/// The changes that a notification recipient has not been sent yet: new alerts (most severe first) and resolved alerts.
/// Also counts the other alerts that are open, whether they have been sent or not.
/// </summary>
public sealed record AlertChanges(
    ImmutableArray<Alert> Raised, ImmutableArray<ProblemNotification> Resolved, int OtherCount);
