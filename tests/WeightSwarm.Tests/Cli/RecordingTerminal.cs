using WeightSwarm.Cli;

namespace WeightSwarm.Tests.Cli;

/// <summary>A terminal that records its output.</summary>
internal sealed class RecordingTerminal : IDisposable
{
    private readonly StringWriter _out = new() { NewLine = "\n" };
    private readonly StringWriter _error = new() { NewLine = "\n" };

    /// <param name="isTerminal">Whether output goes to a terminal.</param>
    /// <param name="answers">Text typed at prompts, or null if standard input is not a terminal.</param>
    /// <param name="width">Terminal width in columns.</param>
    public RecordingTerminal(bool isTerminal = false, string? answers = null, int width = 80) => Terminal = new Terminal
    {
        In = new StringReader(answers ?? ""),
        InIsTerminal = answers is not null,
        Out = _out,
        Error = _error,
        Width = () => width,
        OutIsTerminal = isTerminal,
        ErrorIsTerminal = isTerminal,
        Environment = name => Variables.GetValueOrDefault(name),
        Clock = TimeProvider.System,
    };

    public Terminal Terminal { get; }

    /// <summary>The environment variables that commands see.</summary>
    public Dictionary<string, string> Variables { get; } = [];

    public string Out => _out.ToString();

    public string Error => _error.ToString();

    public void Dispose()
    {
        _out.Dispose();
        _error.Dispose();
    }
}
