using WeightSwarm.Cli.Output;
using WeightSwarm.Control.Storage;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary>What <c>donate 0</c> says about the copies of a network that this node has left.</summary>
internal static class FormerCopyPrompt
{
    private const int MaxNamed = 20;

    /// <summary>Offers to erase a folder's copies, and returns their ids if the owner confirms.</summary>
    public static async Task<IEnumerable<string>> AskAsync(CliSession session, string path)
    {
        var copies = (await session.CallAsync(
            daemon => daemon.Client.DonationsAsync(new() { FormerCopiesIn = path }, daemon.Unary()))).FormerCopies;
        if (copies.Count == 0) return [];
        var folders = string.Join(" and ", copies.SelectMany(copy => copy.Donations).Distinct());
        session.PrintMessage(
            $"This node stores {FormerCopyService.Describe(copies)} of a network that it has left, in {folders}.");
        var last = copies.Where(copy => copy.MayBeLast)
            .Select(copy => $"{copy.Model}@{DisplayFormatter.Abbreviate(copy.Revision)}").ToList();
        if (last.Count > 0)
        {
            var isCut = last.Count > MaxNamed && !session.IsWide;
            session.PrintMessage(
                $"It may have the last copy of {Plural.Format(last.Count, "model")}: "
                + SentenceFormatter.JoinFirst(last, isCut ? MaxNamed : last.Count)
                + (isCut ? " (to list all, press Ctrl-C and add --wide)." : "."));
        }
        if (last.Count < copies.Count)
            session.PrintMessage(
                $"Other nodes had {(last.Count > 0 ? "the rest" : "all of it")} when this node left. It cannot check "
                + "that now.");
        return session.Confirm(copies.Count == 1 ? "Erase it permanently?" : "Erase them permanently?")
            ? copies.Select(copy => copy.InfoHashV2) : [];
    }

    /// <summary>Replaces the reply's rows about the copies that stay, one for each model, with one note.</summary>
    public static void Summarise(DonationsReply reply, string path)
    {
        if (reply.FormerCopies.Count == 0) return;
        var former = reply.FormerCopies.Select(copy => (copy.Model, copy.Revision)).ToHashSet();
        var others = reply.Releases.Where(release => !former.Contains((release.Model, release.Revision))).ToList();
        reply.Releases.Clear();
        reply.Releases.Add(others);
        var folder = ShellQuoting.Quote(path.Length > 0 ? path : reply.DefaultPath);
        reply.Notes.Add(
            $"Keeping {FormerCopyService.Describe(reply.FormerCopies)} of a network that this node has left. To be "
            + $"asked about erasing them, run `weightswarm donate 0 {folder}` on a terminal. If the donation has ended "
            + "by then, donate the folder again first");
    }
}
