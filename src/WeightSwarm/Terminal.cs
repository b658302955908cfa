using WeightSwarm.Cli.Output;

namespace WeightSwarm.Cli;

/// <summary>What a command sees of the process that it runs in; tests give their own.</summary>
internal sealed record Terminal
{
    public required TextWriter Out { get; init; }

    public required TextWriter Error { get; init; }

    /// <summary>Answers to questions; nothing is asked unless it is a terminal.</summary>
    public TextReader In { get; init; } = TextReader.Null;

    public bool InIsTerminal { get; init; }

    public bool OutIsTerminal { get; init; }

    public bool ErrorIsTerminal { get; init; }

    /// <summary>Lines that the terminal shows at the moment.</summary>
    public Func<int> Height { get; init; } = () => 24;

    /// <summary>Letters that a line of the terminal has room for at the moment; 0: it does not say.</summary>
    public Func<int> Width { get; init; } = () => 80;

    /// <summary>Letters that a line for people has; 80 where the terminal does not say.</summary>
    public int Columns => Width() is > 0 and var width ? width : 80;

    /// <summary>Reads an environment variable.</summary>
    public required Func<string, string?> Environment { get; init; }

    public required TimeProvider Clock { get; init; }

    /// <summary>https://no-color.org: present and not empty means no colour, whatever the value.</summary>
    public bool NoColour => !string.IsNullOrEmpty(Environment("NO_COLOR")) || Environment("TERM") == "dumb";

    /// <summary>Text for people on stdout.</summary>
    /// <param name="isWide">Tables show all their columns, however wide that is.</param>
    public TextOutput Text(bool isWide) =>
        new(Out, OutIsTerminal && !NoColour, WidthOf(OutIsTerminal)) { IsWide = isWide };

    /// <summary>Text for people on stderr, beside the data.</summary>
    public TextOutput Aside() => new(Error, colour: false, WidthOf(ErrorIsTerminal));

    private int WidthOf(bool isTerminal) => isTerminal ? Columns : int.MaxValue;
}
