using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary>
/// Handles a size that is donated without a folder. That means the default folder, but an owner who has donated another
/// folder may mean that one.
/// </summary>
internal static class DonationFolderPrompt
{
    /// <summary>Returns the folder that the user chooses; empty, without asking, if no other one is donated.</summary>
    /// <exception cref="CommandException">The user chose none.</exception>
    public static async Task<string> AskAsync(CliSession session, bool mayAdd)
    {
        var reply = await session.CallAsync(daemon => daemon.Client.DonationsAsync(new(), daemon.Unary()));
        if (FindOther(reply) is null) return "";
        var choices = reply.Donations
            .Select(one => (one.Path, Effect: $"instead of the current {ByteSize.FormatCompact(one.QuotaBytes)}"))
            .ToList();
        if (mayAdd && !choices.Exists(choice => choice.Path == reply.DefaultPath))
            choices.Add((reply.DefaultPath, "as an additional donation"));
        foreach (var (index, (path, effect)) in choices.Index())
            session.PrintMessage($"  {index + 1}  {path}, {effect}");
        const string Question = "Which folder is this size for? [its number, or Enter to cancel] ";
        while (session.ReadAnswer(Question) is { Length: > 0 } answer)
        {
            if (int.TryParse(answer, CultureInfo.InvariantCulture, out var number)
                && number > 0 && number <= choices.Count) return choices[number - 1].Path;
            session.PrintMessage($"'{answer}' is not a number in the list.");
        }
        throw new CommandException(ErrorCode.NotConfirmed, "no folder was chosen, so nothing was changed");
    }

    /// <summary>Returns the warning for a donation that was made without asking; null if it was unambiguous.</summary>
    public static string? GetWarning(DonationsReply reply) => FindOther(reply) is not { } other ? null
        : $"no folder was given, so the size applies to {reply.DefaultPath}, and {other.Path} stays at " +
            $"{ByteSize.FormatCompact(other.QuotaBytes)}. To change that one: " +
            $"`weightswarm donate SIZE {ShellQuoting.Quote(other.Path)}`";

    private static DonationInfo? FindOther(DonationsReply reply) =>
        reply.Donations.FirstOrDefault(one => one.Path != reply.DefaultPath);
}
