namespace WeightSwarm.Cli.Output;

/// <summary>Prints how much more donated space the network needs, if any, for <c>add</c> and <c>health</c>.</summary>
internal static class SpaceShortfallReport
{
    public static void WriteText(TextOutput text, ulong bytes, string obstacle = "")
    {
        if (bytes > 0)
            text.Line($"To meet every target, the network needs at least {ByteSize.FormatCompact(bytes)} " +
                "more donated space, on nodes that do not have a copy yet.");
        if (obstacle.Length > 0) text.Line($"At present, {obstacle}. `weightswarm status` shows what to do.");
    }
}
