namespace WeightSwarm.Cli.Usage;

/// <summary>Helpers shared by the completion scripts.</summary>
internal static class ShellCompletionHelpers
{
    /// <summary>A shell command that prints the catalogued model names, one per line.</summary>
    public const string ListModelsCommand =
        """weightswarm ls --json 2>/dev/null | grep -o '"name": *"[^"]*"' | cut -d '"' -f 4""";

    /// <summary>Quotes text as a single word for Bourne-style shells.</summary>
    public static string Quote(string text) => $"'{text.Replace("'", "'\\''", StringComparison.Ordinal)}'";
}
