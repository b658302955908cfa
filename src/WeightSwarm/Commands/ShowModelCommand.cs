using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary>
/// <c>show MODEL</c>: shows a model's details, magnet link or .torrent, or the proof that its files match a git commit.
/// </summary>
internal static class ShowModelCommand
{
    public static Command Create(CommandLine commandLine)
    {
        var model = CommonOptions.Model();
        var magnet = new Option<bool>("--magnet")
        {
            Description = "Print only the magnet link, for any BitTorrent client",
        };
        var torrent = new Option<string?>("--torrent")
        {
            Description = "Write the .torrent to FILE, for any BitTorrent client",
            HelpName = "FILE",
        };
        var version1 = new Option<bool>("--v1")
        {
            Description = "With --magnet or --torrent: use BitTorrent v1, for clients that cannot read a hybrid " +
                "torrent (aria2 before 1.37, Transmission before 4)",
        };
        var proof = new Option<bool>("--proof")
        {
            Description = "Verify that the files match the model's commit, and show the proof",
        };
        var objects = new Option<string?>("--objects")
        {
            Description = "With --proof: write the proof to a new folder DIR that git can verify",
            HelpName = "DIR",
        };
        var command = new Command("show", "Show a model's files, holders, magnet link or proof of origin")
        {
            model, magnet, torrent, version1, proof, objects,
        };
        command.Aliases.Add("info");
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
        if (torrentFile is { } file) await WriteTorrentAsync(file, reply, session);
        if (request.WithProof && reply.Proof is null) throw DaemonErrorMapper.NoResult("show --proof");
        if (objectsFolder is { } folder)
        {
            GitProofRepositoryWriter.Write(folder, reply.Proof);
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
            throw new CliException(ExitCode.Incomplete, "metainfo-not-here",
                $"this node has not fetched the .torrent of {reply.Model.Name} yet: try again later, or use --magnet");
        }
        await File.WriteAllBytesAsync(file, reply.Metainfo.ToByteArray(), session.Cancellation);
        session.PrintMessage($"wrote {file}");
    }

    private static void WriteText(TextOutput text, ShowReply reply)
    {
        var model = reply.Model;
        text.Field("Name", model.Name);
        text.Field("Revision", model.Revision);
        var unlisted = UncataloguedModelMessages.Explain(model);
        text.Field("State", unlisted.Length > 0 ? MissingFilesFormatter.AppendLabel(unlisted, model.Missing)
            : $"{MissingFilesFormatter.AppendLabel(model.State, model.Missing)}; added " +
                $"{DisplayFormatter.FormatAge(model.AddedMs, text.Now)}");
        text.Field("ID", model.InfoHashV2);
        text.Field("ID, v1", model.InfoHashV1);
        text.Field("Size", $"{ByteSize.FormatCompact(model.Bytes)} in {Plural.Format(model.Files, "file")}, stored as "
            + Plural.Format(model.Slices, "part"));
        if (MissingFilesFormatter.DescribeExtent(model.Extent, model.Name, model.Revision) is { Length: > 0 } extent)
            text.Field("Files", extent);
        text.WriteWeightMetadata(reply.Facts);
        foreach (var needed in reply.Needed)
            text.Field("Needs", $"{ModelDependencyFormatter.FormatName(needed)}: "
                + (ModelDependencyFormatter.IsMissing(needed)
                    ? ModelDependencyFormatter.FormatRemedy(needed) : ModelDependencyFormatter.FormatState(needed)));
        text.Field("Licence", DisplayFormatter.OrDash(model.Licence));
        text.Field("Source", DisplayFormatter.OrDash(model.Source));
        if (model.Origin.Length > 0) text.Field("Origin", $"{model.Origin} (not counted as a copy)");
        text.Field("Copies", unlisted.Length > 0 ? "not tracked" : $"{model.TargetCopies} wanted");
        text.Field("Kept here", $"{model.SlicesHeld} of {Plural.Format(model.Slices, "part")}, " +
            $"{ByteSize.FormatCompact(model.BytesHeld)}{(model.InPlace ? ", in your own folder" : "")}" +
            (model.Pinned ? ", pinned" : ""));
        if (reply.Read is { } read) text.Field("Last read", LastReadTimesReport.Format(read, text.Now));
        if (reply.ProofKept)
            text.Field("Proof",
                $"'weightswarm show {ShellQuoting.Quote(model.Name)} --proof' shows which commit the files belong to");
        text.Field("Magnet", $"'weightswarm show {ShellQuoting.Quote(model.Name)} --magnet' prints the link");
        text.Line();
        ModelContentsReport.WriteFiles(text, reply.Files);
        text.Line();
        if (unlisted.Length == 0) ModelContentsReport.WriteHolders(text, reply.Holders);
        else text.Line(UncataloguedModelMessages.FormatWarning(model));
    }
}
