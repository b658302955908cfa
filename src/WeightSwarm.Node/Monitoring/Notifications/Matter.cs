using WeightSwarm.Node.Monitoring.Diagnostics;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>What somebody is told of once: a trouble, or one of the things that it is about.</summary>
/// <param name="Trouble">As it is now.</param>
/// <param name="About">The folder, model or node that has it; empty for this node.</param>
internal sealed record Matter(Trouble Trouble, string About)
{
    /// <summary>By which it is known again.</summary>
    public (string Name, string About) Key => (Trouble.Kind.Name, About);

    /// <summary>In words that still hold when the trouble is about other things, too.</summary>
    public string Text => Trouble.Things.Count == 0 ? Trouble.Text : $"{About}: {Trouble.Kind.Meaning}";

    /// <summary>All that needs the owner, each once, the gravest first. What is only good to know is not
    /// told.</summary>
    public static IReadOnlyList<Matter> Of(IEnumerable<Trouble> troubles) =>
    [
        .. troubles.Where(trouble => trouble.Kind.Gravity > Gravity.Note)
            .SelectMany(trouble => trouble.Things.Count == 0
                ? [new Matter(trouble, trouble.About)]
                : trouble.Things.Select(thing => new Matter(trouble, thing)))
            .DistinctBy(matter => matter.Key),
    ];
}
