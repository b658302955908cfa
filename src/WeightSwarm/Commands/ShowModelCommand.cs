using Google.Protobuf.Collections;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Cli.Usage;
using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary>
/// <c>show MODEL</c>: shows a model's details, magnet link or .torrent, or the proof that its files match a git commit.
/// </summary>
internal static class ShowModelCommand
{
    private const int MaxRows = 20;

    private static CommandGuide Guide => new(
        "docs/use-models.md",
        [
            new("weightswarm show Qwen/Qwen3-8B", "Show a model's files, licence and copies"),
            new("weightswarm show Qwen/Qwen3-8B --magnet", "Print a link for a BitTorrent client"),
        ]);

    public static Command Create(CommandLine commandLine) =>
        Create(commandLine, "Show a model's files, copies, magnet link or commit proof", isProposal: false);

    public static Command Create(CommandLine commandLine, string description, bool isProposal)
    {
        var model = CommonOptions.Model();
        var magnet = Syntax.Flag("--magnet", "Print only the magnet link, for any BitTorrent client");
        var torrent = Syntax.Value<string?>(
            "--torrent", "FILE", "Write the .torrent to FILE, for any BitTorrent client");
        var version1 = Syntax.Flag(
            "--v1", "With --magnet or --torrent: use BitTorrent v1, for Transmission, aria2 and rtorrent");
        var proof = Syntax.Flag("--proof", "Verify that the files match the model's commit, and show the proof");
        var objects = Syntax.Value<string?>(
            "--objects", "DIR", "With --proof: write the proof to a new folder DIR that git can verify");
        var command = isProposal ? new Command("show", description) : new GuidedCommand("show", description, Guide);
        command.Add(model);
        foreach (var option in new Option[] { magnet, torrent, version1, proof, objects }) command.Add(option);
        command.Validators.Add(result =>
        {
            if (result.GetResult(objects) is { Implicit: false } && !result.GetValue(proof))
                result.AddError("--objects requires --proof");
        });
        return commandLine.Bind(command, (parsed, session) =>
        {
            var torrentFile = CommonOptions.ToAbsolute(parsed.GetValue(torrent));
            var objectsFolder = CommonOptions.ToAbsolute(parsed.GetValue(objects));
            var request = new ShowRequest
            {
                Model = parsed.GetRequiredValue(model),
                Proposal = isProposal,
                WithMetainfo = torrentFile is not null,
                Version1 = parsed.GetValue(version1),
                WithProof = parsed.GetValue(proof),
                WithObjects = objectsFolder is not null,
            };
            return RunAsync(request, parsed.GetValue(magnet), torrentFile, objectsFolder, session);
        });
    }

    private static async Task<ExitCode> RunAsync(
        ShowRequest request, bool magnetOnly, string? torrentFile, string? objectsFolder, CliSession session)
    {
        var reply = await session.CallAsync(daemon => daemon.Client.ShowAsync(request, daemon.Unary()));
        if (request.Proposal && reply.Proposal is null) throw DaemonErrorMapper.NoResult("proposals show");
        if (torrentFile is { } file) await WriteTorrentAsync(file, reply, session);
        if ((magnetOnly || torrentFile is not null) && reply.Commits is [var first, ..]
            && first.Revision != reply.Model.Revision)
            session.PrintHint($"The torrent has the same weights, with the small files of commit {first.Revision}.");
        if ((magnetOnly || torrentFile is not null) && reply.LinkNote.Length > 0)
            session.PrintHint($"Note: {reply.LinkNote}.");
        if (request.WithProof && reply.Proof is null) throw DaemonErrorMapper.NoResult("show --proof");
        if (objectsFolder is { } folder)
        {
            WriteGitRepository(folder, reply.Proof);
            session.PrintMessage($"wrote {folder}; inspect it with 'git --git-dir {folder} log'");
        }
        var output = new ShowOutput
        {
            Reply = reply,
            Torrent = torrentFile ?? "",
            WithProof = request.WithProof,
            Proof = GitCommitProofReport.GetIfValid(reply.Proof),
        };
        return session.Print(output, text =>
        {
            if (request.WithProof) GitCommitProofReport.Write(text, reply.Model, reply.Proof);
            else if (magnetOnly) text.Unwrapped(reply.Magnet);
            else if (torrentFile is null) WriteText(text, reply);
        });
    }

    private static async Task WriteTorrentAsync(string file, ShowReply reply, CliSession session)
    {
        if (reply.Metainfo.IsEmpty)
        {
            throw new CommandException(ErrorCode.MetainfoNotHere,
                $"this node has not fetched the .torrent of {reply.Model.Name} yet: try again later, or use --magnet");
        }
        await File.WriteAllBytesAsync(file, reply.Metainfo.ToByteArray(), session.Cancellation);
        session.PrintMessage($"wrote {file}");
    }

    private static void WriteText(TextOutput text, ShowReply reply)
    {
        var model = reply.Model;
        text.Field("Name", model.GetLabel());
        text.Field("Revision", model.Revision);
        var unlisted = UncataloguedModelMessages.Explain(model);
        text.Field("State", unlisted.Length > 0 ? MissingFilesFormatter.AppendLabel(unlisted, model.Missing)
            : $"{MissingFilesFormatter.AppendLabel(model.State, model.Missing)}; added " +
                $"{DisplayFormatter.FormatAge(model.AddedMs, text.Now)}");
        if (model.Arriving is { } arrival) text.Field("Arriving", ModelStatusText.DescribeArrived(arrival));
        text.Field("ID", model.InfoHashV2);
        text.Field("ID, v1", model.InfoHashV1);
        text.Field("Size", $"{ByteSize.FormatCompact(model.Bytes)} in {Plural.Format(model.Files, "file")}, stored as "
            + Plural.Format(model.Slices, "part"));
        var repository = DatasetName.ToRepository(model.Name, model.Source);
        if (MissingFilesFormatter.DescribeExtent(model.Extent, repository, model.Revision) is { Length: > 0 } extent)
            text.Field("Files", extent);
        text.WriteWeightMetadata(model, reply.Facts);
        foreach (var needed in reply.Needed)
            text.Field("Needs", $"{ModelDependencyFormatter.FormatName(needed)}: "
                + (ReplyStateReader.IsMissing(needed)
                    ? ModelDependencyFormatter.FormatRemedy(needed) : ModelDependencyFormatter.FormatState(needed)));
        text.Field("Licence", DisplayFormatter.OrDash(model.Licence));
        text.Field("Source", DisplayFormatter.OrDash(model.Source));
        if (model.Origin.Length > 0) text.Field("Origin", $"{model.Origin} (not counted as a copy)");
        if (reply.Findable is { } findable) text.Field("Findable", findable.Text);
        text.Notes(reply.Notes);
        if (model.GetState() == ModelState.Proposed && reply.Proposal is not null)
        {
            WriteReview(text, reply);
            return;
        }

        text.Field("Copies", unlisted.Length > 0 ? "not tracked" : $"{model.TargetCopies} is the target");
        var kept = LocalHoldingFormatter.DescribeUnavailable(model)
            ?? $"{model.SlicesHeld} of {Plural.Format(model.Slices, "part")}";
        text.Field("Kept here", $"{kept}, {ByteSize.FormatCompact(model.BytesHeld)}" +
            (model.InPlace ? ", in your own folder" : "") + (model.Pinned ? ", pinned" : ""));
        if (reply.Read is { } read) text.Field("Last read", LastReadTimesReport.Format(read, text.Now));
        if (reply.ProofKept)
            text.Field("Proof",
                $"'weightswarm show {ShellQuoting.Quote(model.GetLabel())} --proof' shows which commit the files " +
                "belong to");
        WriteCommits(text, reply);
        text.Field("Magnet", $"'weightswarm show {ShellQuoting.Quote(model.GetLabel())} --magnet' prints the link");
        text.Line();
        WriteFiles(text, reply.Files);
        text.Line();
        if (unlisted.Length == 0) WriteHolders(text, reply.Holders);
        else text.Line(UncataloguedModelMessages.FormatWarning(model));
    }

    private static void WriteCommits(TextOutput text, ShowReply reply)
    {
        var shown = text.GetShownCount(reply.Commits.Count, MaxRows);
        foreach (var commit in reply.Commits.Reverse().Take(shown))
        {
            var name = commit.Name == reply.Model.Name ? commit.Revision : $"{commit.Name}@{commit.Revision}";
            var added = $"added {DisplayFormatter.FormatAge(commit.AddedMs, text.Now)}";
            text.Field("Commit", string.Join(", ", [name, added, .. commit.Refs]));
        }
        if (shown < reply.Commits.Count)
            text.Field("Commit", $"and {reply.Commits.Count - shown} earlier; --wide lists all");
    }

    private static void WriteReview(TextOutput text, ShowReply reply)
    {
        var id = ShellQuoting.Quote(reply.Model.InfoHashV2);
        text.Field("Proposer", reply.Proposal.Proposer);
        if (reply.Proposal.ProposerName.Length > 0) text.Field("Node name", reply.Proposal.ProposerName);
        if (reply.Proposal.Refusal.Length > 0) text.Field("Refused", reply.Proposal.Refusal);
        text.Field("Copies", $"{reply.Model.TargetCopies} if accepted");
        foreach (var effect in reply.Proposal.Effects) text.Field("Effect", effect);
        WriteCommits(text, reply);
        text.Line();
        // The small files that a long list omits are the ones that a reviewer must see.
        WriteFiles(text, reply.Files, int.MaxValue);
        text.Line();
        var shown = ShellQuoting.Quote(reply.GetExactReference());
        text.Line($"To download the files and check their contents for hazards: weightswarm restore {shown} FOLDER");
        text.Line($"To accept: weightswarm proposals accept {id}");
    }

    /// <summary>
    /// Writes a table of the model's files in the given order. If the table must be truncated, shows the largest files
    /// instead.
    /// </summary>
    private static void WriteFiles(TextOutput text, RepeatedField<V1.FileInfo> files, int maxRows = MaxRows)
    {
        var shown = text.GetShownCount(files.Count, maxRows);
        if (shown < files.Count) files = [.. files.OrderByDescending(file => file.Bytes)];
        var table = new Table(">SIZE", "?SHA-256", "FILE");
        foreach (var file in files.Take(shown))
            table.Add(
                ByteSize.FormatCompact(file.Bytes), DisplayFormatter.OrDash(DisplayFormatter.Abbreviate(file.Sha256)),
                file.Path);
        text.Table(table);
        if (shown == files.Count) return;
        var bytes = files.Skip(shown).Aggregate(0UL, (sum, file) => sum + file.Bytes);
        text.Line(
            $"And {Plural.Format(files.Count - shown, "more file")}, {ByteSize.FormatCompact(bytes)} in total; " +
            "--wide lists all.");
    }

    /// <summary>
    /// Writes a table of the nodes that store the model. On a terminal, nodes whose copies do not count towards the
    /// replica target come first, then offline nodes.
    /// </summary>
    private static void WriteHolders(TextOutput text, RepeatedField<HolderInfo> holders)
    {
        var shown = text.GetShownCount(holders.Count, MaxRows);
        if (text.IsTerminal)
            holders = [.. holders.OrderBy(h => h.Counted).ThenBy(h => h.Online).ThenByDescending(h => h.AbsentS)];
        var table = new Table("KEPT BY", ">PARTS", "?>CHECKED", "?COUNTS", "LAST SEEN");
        foreach (var holder in holders.Take(shown))
            table.Add(
                $"{text.FormatNode(holder.NodeName, holder.NodeId)}{(holder.InPlace ? " (own folder)" : "")}",
                TableCell.FromNumber(holder.Slices), TableCell.FromNumber(holder.SlicesVerified),
                (holder.Counted ? "yes" : "no")
                    + (text.IsTerminal && holder.Condition.Length > 0
                        ? $", {HolderConditionFormatter.Format(holder)}"
                        : ""),
                holder.Online ? "online" : $"{DurationFormatter.Format(TimeSpan.FromSeconds(holder.AbsentS))} ago");
        text.Table(table);
        if (shown == holders.Count) return;
        var rest = holders.Skip(shown).ToList();
        text.Line(
            $"And {Plural.Format(rest.Count, "more node")} ({rest.Count(h => h.Counted)} counted, " +
            $"{rest.Count(h => h.Online)} online); --wide lists all.");
    }

    /// <summary>Writes the proof as a bare git repository. Throws if the folder exists and is not empty.</summary>
    private static void WriteGitRepository(string folder, ProofInfo proof)
    {
        if (Directory.Exists(folder) && Directory.EnumerateFileSystemEntries(folder).Any())
            throw new CommandException(ErrorCode.Exists, $"{folder} is not empty: specify a new or empty folder");
        foreach (var item in proof.Objects)
        {
            // Git's layout: the first two digits of the id name the folder.
            var place = Path.Combine(folder, "objects", item.Id[..2]);
            Directory.CreateDirectory(place);
            File.WriteAllBytes(Path.Combine(place, item.Id[2..]), item.Content.ToByteArray());
        }
        Directory.CreateDirectory(Path.Combine(folder, "refs", "heads"));
        File.WriteAllText(Path.Combine(folder, "refs", "heads", "main"), proof.Commit + "\n");
        File.WriteAllText(Path.Combine(folder, "HEAD"), "ref: refs/heads/main\n");
        // Mark the repository as shallow so that git does not look for parent commits.
        File.WriteAllText(Path.Combine(folder, "shallow"), proof.Commit + "\n");
    }
}
