using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Prints how much more donated space the network needs, if any, for <c>add</c> and <c>health</c>.</summary>
internal static class SpaceShortfallReport
{
    /// <summary>Prints the need of the next copy. If there is one, the total appears only with --wide.</summary>
    public static void WriteText(TextOutput text, CopyShortfallInfo? next, ulong bytes, string obstacle = "")
    {
        if (next is not null)
            text.Line($"{ObstacleFormatter.DescribeShortfall(next.Name, next.Copies, (long)next.MissingBytes)}.");
        if (bytes > 0 && (next is null || text.IsWide))
            text.Line($"To meet every target, the network needs at least {ByteSize.FormatCompact(bytes)} " +
                "more donated space, on nodes that do not have a copy yet.");
        if (obstacle.Length > 0) text.Line($"At present, {obstacle}. `weightswarm status` shows what to do.");
    }
}
