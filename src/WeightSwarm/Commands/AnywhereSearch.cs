using WeightSwarm.Cli.Output;
using WeightSwarm.Control.Client;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Export.Restore;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Commands;

/// <summary>Lists the commits that <c>--anywhere</c> finds under a name, and offers that search.</summary>
internal static class AnywhereSearch
{
    private const string Caution =
        "Anyone can claim a name, a date or a number of addresses. Compare the commit with an independent source, " +
        "such as your own code, a paper or an archived page; its files are then verified.";

    /// <summary>Runs <c>find --anywhere</c>.</summary>
    public static async Task<ExitCode> FindAsync(string name, CliSession session)
    {
        var output = await SearchAsync(
            name, CommonOptions.SelectFiles(name, null), (commit, patterns) => commit.FormatRestoreCommand(patterns),
            StandaloneSession.ReadOptions(session.Terminal), session);
        return session.Print(output, text =>
        {
            foreach (var found in output.Found)
            {
                text.Line(Describe(found));
                if (found.Command.Length > 0)
                    text.Unwrapped($"  {session.Terminal.Commands?.Complete(found.Command) ?? found.Command}");
            }
            text.Line();
            text.Line(Caution);
        });
    }

    /// <summary>Returns at once if the name has a full commit and no tag. A name alone never selects files.</summary>
    /// <exception cref="CommandException">Otherwise; the error lists the commits, each with its command.</exception>
    public static async Task RequireCommitAsync(
        string name, IReadOnlyList<string> files, StandaloneOptions options, CliSession session)
    {
        var (reference, tag) = ModelReference.Parse(name).SplitTag();
        var hasCommit = GitCommitProofVerifier.GetCommitId(reference.Revision.ToLowerInvariant()) is not null;
        if (hasCommit && tag.Length == 0) return;
        var output = await SearchAsync(
            name, files, (commit, patterns) => PinnedCommandFormatter.Format(session.Typed!, commit, patterns),
            options, session);
        var commits = output.Found
            .Select(found => found.Command.Length == 0 ? Describe(found) : $"{Describe(found)}: `{found.Command}`");
        var problem = hasCommit ? $"--anywhere takes --files in place of the tag ':{tag}'"
            : $"a name proves nothing, so --anywhere needs {output.Name}@COMMIT with all 40 digits";
        throw new CommandException(ErrorCode.Ambiguous, $"{problem}. These were found:")
        {
            Details = [.. commits, Caution],
        };
    }

    /// <summary>
    /// Runs a command that gets a model from a site or from this machine's node. If the site or its seeders are gone,
    /// or the machine has no node, the error also names the search for that model.
    /// </summary>
    public static async Task<ExitCode> OfferOnFailureAsync(
        string name, StandaloneSession standalone, CliSession session, Func<Task<ExitCode>> run)
    {
        try
        {
            return await run();
        }
        catch (CommandException e) when (standalone.HasSites ? IsSiteGone(e) : session.LacksNode(e))
        {
            if (NameQuery.Suggest(name) is not { Length: > 0 } hint || !await standalone.CanSearchAsync()) throw;
            throw new CommandException(e, e.Message + hint) { Details = e.Details };
        }
    }

    // A parked domain serves an invalid catalogue.
    private static bool IsSiteGone(CommandException error) =>
        error.Code is ErrorCode.SiteUnreachable or ErrorCode.NotOnSite or ErrorCode.SiteInvalid or ErrorCode.NoSeeder;

    private static async Task<V1.FindAnywhereOutput> SearchAsync(
        string name, IReadOnlyList<string> files, Func<NameQuery, IEnumerable<string>, string> formatCommand,
        StandaloneOptions options, CliSession session)
    {
        using var standalone = new StandaloneSession(session, []);
        options = await standalone.ConfineAsync(options);
        return await standalone.RunAsync(report =>
        {
            report(new RestoreProgress(RestorePhase.Locating, 0, 0, 0, 0, ""));
            return new FindAnywhereHandler(name, files, formatCommand).RunAsync(options, session.Cancellation);
        });
    }

    private static string Describe(V1.CommitAnywhere found)
    {
        var text = $"{DisplayFormatter.Abbreviate(found.Commit)}: {Plural.Format(found.Files, "file")}, " +
            ByteSize.FormatCompact(found.Bytes);
        if (found.Problem.Length > 0) text += $"; {found.Problem}";
        else if (found.Missing.Count > 0) text += $"; partial, lacks {SentenceFormatter.JoinFirst(found.Missing)}";
        else if (found.Checked) text += "; lists every file of the commit";
        else text += "; not checked, so it may be partial";
        if (found.MainMs > 0) text += $"; was main on {DisplayFormatter.FormatIsoTime(found.MainMs)[..10]}";
        return $"{text}; at {SentenceFormatter.JoinFirst(found.Addresses)}";
    }
}
