using WeightSwarm.Node.Monitoring.Diagnostics;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>The unit of notification, reported once: a problem, or one of the items it affects.</summary>
/// <param name="Trouble">The problem in its current state.</param>
/// <param name="About">The affected folder, model or node; empty for this node.</param>
internal sealed record Matter(Trouble Trouble, string About)
{
    /// <summary>The identity of the alert across checks.</summary>
    public (string Name, string About) Key => (Trouble.Kind.Name, About);

    /// <summary>A description that stays accurate when the problem affects other items too.</summary>
    public string Text => Trouble.Things.Count == 0 ? Trouble.Text : $"{About}: {Trouble.Kind.Meaning}";

    /// <summary>
    /// Returns the distinct alerts that need the owner's attention, most severe first. Notes are omitted.
    /// </summary>
    public static IReadOnlyList<Matter> Of(IEnumerable<Trouble> troubles) =>
    [
        .. troubles.Where(trouble => trouble.Kind.Gravity > Gravity.Note)
            .SelectMany(trouble => trouble.Things.Count == 0
                ? [new Matter(trouble, trouble.About)]
                : trouble.Things.Select(thing => new Matter(trouble, thing)))
            .DistinctBy(matter => matter.Key),
    ];
}
