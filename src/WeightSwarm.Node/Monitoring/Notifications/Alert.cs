using WeightSwarm.Node.Monitoring.Diagnostics;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>The unit of notification, reported once: a problem, or one of the items it affects.</summary>
/// <param name="Diagnostic">The problem in its current state.</param>
/// <param name="About">The affected folder, model or node; empty for this node.</param>
internal sealed record Alert(Diagnostic Diagnostic, string About)
{
    /// <summary>The identity of the alert across checks.</summary>
    public (string Name, string About) Key => (Diagnostic.Kind.Name, About);

    /// <summary>A description that stays accurate when the problem affects other items too.</summary>
    public string Text => Diagnostic.Items.Count == 0 ? Diagnostic.Text : $"{About}: {Diagnostic.Kind.Meaning}";

    /// <summary>
    /// Returns the distinct alerts that need the owner's attention, most severe first. Notes are omitted.
    /// </summary>
    public static IReadOnlyList<Alert> FromDiagnostics(IEnumerable<Diagnostic> diagnostics) =>
    [
        .. diagnostics.Where(diagnostic => diagnostic.Kind.Severity > Severity.Note)
            .SelectMany(diagnostic => diagnostic.Items.Count == 0
                ? [new Alert(diagnostic, diagnostic.About)]
                : diagnostic.Items.Select(item => new Alert(diagnostic, item)))
            .DistinctBy(alert => alert.Key),
    ];
}
