using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Commands;

/// <summary>Handles an <see cref="AmbiguousRate"/>: asks on a terminal, and warns a script.</summary>
internal static class RateUnitPrompt
{
    /// <summary>Returns the spelling that the user chooses; the text itself if it is clear, or in a script.</summary>
    /// <exception cref="CommandException">The input has ended.</exception>
    public static string Ask(CliSession session, string text)
    {
        if (!session.CanAsk || AmbiguousRate.Find(text) is not { } rate) return text;
        session.PrintMessage($"  1  {rate.BitsLabel}");
        session.PrintMessage($"  2  {rate.BytesLabel}");
        while (session.ReadAnswer($"{rate.Question} [1 or 2] ")?.ToLowerInvariant() is { } answer)
        {
            session.Cancellation.ThrowIfCancellationRequested();
            if (answer is "1" or "bit" or "bits") return rate.AsBits;
            if (answer is "2" or "byte" or "bytes") return rate.AsBytes;
        }
        throw new CommandException(ErrorCode.NotConfirmed, "no unit was chosen, so nothing was changed");
    }

    /// <summary>
    /// Warns on stderr if a rate is ambiguous. Call after the change, so that an error in JSON stays alone there.
    /// </summary>
    public static void Warn(CliSession session, string? text)
    {
        if (AmbiguousRate.Find(text ?? "") is { } rate) session.PrintMessage($"Warning: {rate.Warning}");
    }
}
