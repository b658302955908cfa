namespace WeightSwarm.Node.State.Diagnostics;

/// <summary>A remedy that the daemon can carry out: a command in a terminal, and a button in the dashboard.</summary>
/// <param name="Kind">The operation, which defines <see cref="Subjects"/> and <see cref="Value"/>.</param>
/// <param name="Arguments">The command without the program's name, quoted for a shell.</param>
/// <param name="Label">The button's text, with names rather than ids.</param>
public sealed record RemedyAction(RemedyActionKind Kind, string Arguments, string Label)
{
    /// <summary>Creates an invite.</summary>
    public static RemedyAction Invite { get; } = new(RemedyActionKind.Invite, "invite", "Create an invite");

    /// <summary>The models, nodes or folders to act on, unquoted.</summary>
    public IReadOnlyList<string> Subjects { get; init; } = [];

    /// <summary>A size, number or other parameter; empty if there is none.</summary>
    public string Value { get; init; } = "";

    /// <summary>The command, ready to paste.</summary>
    public string Command => $"weightswarm {Arguments}";

    /// <summary>Offers this action as a choice.</summary>
    /// <param name="sentence">Words the choice for a terminal, given the command in backticks.</param>
    /// <param name="note">When to press the button, or what that costs; without commands.</param>
    public RemedyList Suggest(Func<string, string> sentence, string note = "") =>
        new(ImmutableArray.Create(new RemedyChoice(sentence($"`{Command}`"), this, note)));
}
