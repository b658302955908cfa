namespace WeightSwarm.Cli.Output;

/// <summary>Prints how much more donated space the network needs, if any, for <c>add</c> and <c>health</c>.</summary>
internal static class SpaceShortfallReport
{
    public static void WriteText(TextOutput text, ulong bytes)
    {
        if (bytes > 0)
            text.Line($"To meet every target, the network needs at least {ByteSize.FormatCompact(bytes)} " +
                "more donated space, on nodes that do not have a copy yet.");
    }
}
