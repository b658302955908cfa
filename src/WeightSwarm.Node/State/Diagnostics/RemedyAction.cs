using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.State.Diagnostics;

/// <summary>A remedy that the daemon can carry out: a command in a terminal, and a button in the dashboard.</summary>
/// <param name="Kind">The operation, which defines <see cref="Subjects"/> and <see cref="Value"/>.</param>
/// <param name="Arguments">The command without the program's name, quoted for a shell.</param>
/// <param name="Label">The button's text, with names rather than ids.</param>
public sealed record RemedyAction(RemedyActionKind Kind, string Arguments, string Label)
{
    /// <summary>Creates an invite.</summary>
    public static RemedyAction Invite { get; } = new(RemedyActionKind.Invite, "invite", "Create an invite");

    /// <summary>Verifies every copy on this node.</summary>
    public static RemedyAction Verify { get; } = new(RemedyActionKind.Verify, "verify", "Verify all copies now");

    /// <summary>Reads the configuration again.</summary>
    public static RemedyAction ReloadSettings { get; } =
        new(RemedyActionKind.ReloadSettings, "config reload", "Reload the configuration");

    /// <summary>Asks for a folder and a size to donate.</summary>
    public static RemedyAction DonateMore { get; } =
        new(RemedyActionKind.Donate, "donate SIZE PATH", "Donate more space");

    /// <summary>Adds a repository from the default hub, or a magnet link.</summary>
    public static RemedyAction Add(string source, string label) =>
        new(RemedyActionKind.Add, $"add {ShellQuoting.Quote(source)}", label) { Subjects = [source] };

    /// <summary>The models, nodes or folders to act on, unquoted.</summary>
    public IReadOnlyList<string> Subjects { get; init; } = [];

    /// <summary>A size, number or other parameter; empty if there is none.</summary>
    public string Value { get; init; } = "";

    /// <summary>The licence to add a repository with; empty for the one that it states.</summary>
    public string Licence { get; init; } = "";

    /// <summary>The target to add a repository with; 0 for the network's default.</summary>
    public uint Copies { get; init; }

    /// <summary>The command, ready to paste.</summary>
    public string Command => $"weightswarm {Arguments}";

    /// <summary>Offers this action as a choice.</summary>
    /// <param name="sentence">Words the choice for a terminal, given the command in backticks.</param>
    /// <param name="note">When to press the button, or what that costs; without commands.</param>
    public RemedyList Suggest(Func<string, string> sentence, string note = "") =>
        new(ImmutableArray.Create(new RemedyChoice(sentence($"`{Command}`"), this, note)));

    /// <summary>Offers only the button, for an action that the text of another choice covers.</summary>
    public RemedyList AsButton(string note = "") => Suggest(_ => "", note);
}
