using System.Text.RegularExpressions;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Cli.Output;

/// <summary>
/// Completes the <c>weightswarm</c> commands in a message so that they work when pasted: each gets the <c>sudo</c>, the
/// program path and the <c>--state</c> that the user's own command needed. Applying it twice changes nothing more.
/// </summary>
/// <param name="isCommand">Whether a word is the name of a command.</param>
internal sealed partial class SuggestedCommandRewriter(Func<string, bool> isCommand)
{
    private const string DefaultProgram = "weightswarm";

    public bool UsesSudo { get; init; }

    /// <summary>Whether an ordinary user controls the system service, so that some commands need sudo.</summary>
    public bool IsServiceClient { get; init; }

    /// <summary>The program's full path; null if it is on PATH.</summary>
    public string? ProgramPath { get; init; }

    /// <summary>The absolute path given with <c>--state</c>; null if there is none.</summary>
    public string? State { get; init; }

    /// <summary>The state folder if it comes from the environment, which sudo does not pass on; else null.</summary>
    public string? StateFromEnvironment { get; init; }

    public string Complete(string text) =>
        (UsesSudo || IsServiceClient || (ProgramPath ?? State ?? StateFromEnvironment) is not null)
        && text.Contains(DefaultProgram + " ", StringComparison.Ordinal)
            ? CommandPattern().Replace(text, match => Complete(match, text)) : text;

    private string Complete(Match match, string text)
    {
        var word = match.Groups["word"].Value;
        if (!word.StartsWith("--", StringComparison.Ordinal) && !isCommand(word)) return match.Value;
        var needsSudo = IsServiceClient && ServiceSandbox.NeedsRoot(text.AsSpan(match.Index));
        var hasSudo = UsesSudo || needsSudo || match.Groups["sudo"].Success;
        // `service` rejects --state.
        var state = word is "--state" or "service" ? null : State ?? (hasSudo ? StateFromEnvironment : null);
        return (hasSudo ? "sudo " : "") + ShellQuoting.Quote(ProgramPath ?? DefaultProgram)
            + (state is null ? "" : $" --state {ShellQuoting.Quote(state)}");
    }

    [GeneratedRegex(@"(?<=^ *|[`']|\$\(|: |&& |, or )(?<sudo>sudo )?weightswarm(?= (?<word>[a-z-]+))")]
    private static partial Regex CommandPattern();
}
