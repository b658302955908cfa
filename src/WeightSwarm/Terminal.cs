using WeightSwarm.Cli.Output;

namespace WeightSwarm.Cli;

/// <summary>The process's streams, environment and clock. Tests substitute their own.</summary>
internal sealed record Terminal
{
    public required TextWriter Out { get; init; }

    public required TextWriter Error { get; init; }

    /// <summary>Standard input, for answers to prompts. Prompts are shown only if it is a terminal.</summary>
    public TextReader In { get; init; } = TextReader.Null;

    public bool InIsTerminal { get; init; }

    public bool OutIsTerminal { get; init; }

    public bool ErrorIsTerminal { get; init; }

    /// <summary>Current height in lines.</summary>
    public Func<int> Height { get; init; } = () => 24;

    /// <summary>Current width in columns; 0 if unknown.</summary>
    public Func<int> Width { get; init; } = () => 80;

    /// <summary>Width to wrap text to; 80 if unknown.</summary>
    public int Columns => Width() is > 0 and var width ? width : 80;

    public required Func<string, string?> Environment { get; init; }

    public required TimeProvider Clock { get; init; }

    /// <summary>Returns this program's full path if it is not on PATH; otherwise null.</summary>
    public Func<string?> FindProgramPath { get; init; } = () => null;

    /// <summary>Adds sudo, <c>--state</c> and so on to commands suggested in messages; null disables that.</summary>
    public SuggestedCommandRewriter? Commands { get; init; }

    /// <summary>Whether colour is disabled by a non-empty NO_COLOR variable (https://no-color.org).</summary>
    public bool NoColour => !string.IsNullOrEmpty(Environment("NO_COLOR")) || Environment("TERM") == "dumb";

    /// <summary>Creates a text writer for stdout. Wide tables show all columns, whatever the terminal width.</summary>
    public TextOutput CreateOutput(bool isWide) =>
        new(Out, Clock, OutIsTerminal && !NoColour, GetWrapWidth(OutIsTerminal))
        {
            IsWide = isWide,
            Commands = Commands,
        };

    public TextOutput CreateErrorOutput(bool isWide = false) =>
        new(Error, Clock, colour: false, GetWrapWidth(ErrorIsTerminal)) { IsWide = isWide, Commands = Commands };

    private int GetWrapWidth(bool isTerminal) => isTerminal ? Columns : int.MaxValue;
}
