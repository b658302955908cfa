using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Cli.Usage;
using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Storage;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>unshare MODEL…</c>: stops sharing models from this node.</summary>
internal static class UnshareCommand
{
    private sealed record Options(string[] Models, bool Withdrawn, bool Now, bool Yes);

    private static CommandGuide Guide => new(
        "docs/disk-space.md",
        [
            new("weightswarm unshare Qwen/Qwen3-8B", "Delete your copy once other nodes have taken it over"),
            new("weightswarm unshare Qwen/Qwen3-8B --now", "Delete your copy now, after you confirm"),
            new("weightswarm unshare --withdrawn", "Delete all withdrawn models, after you confirm"),
        ]);

    public static Command Create(CommandLine commandLine)
    {
        var model = CommonOptions.Models();
        model.Arity = ArgumentArity.ZeroOrMore;
        var withdrawn = Syntax.Flag(
            "--withdrawn", "Instead of MODEL: delete all withdrawn models from donated folders, except pinned ones");
        var now = Syntax.Flag(
            "--now", "Delete the model from donated folders without waiting for other nodes to copy it");
        var yes = Syntax.Flag("--yes", "Delete without asking; required if there is no terminal", alias: "-y");
        var command = new GuidedCommand(
            "unshare", "Stop sharing a model and remove it from donated folders; your own files are kept", Guide)
        {
            model, withdrawn, now, yes,
        };
        command.Validators.Add(result =>
        {
            var hasModel = result.GetResult(model) is { Tokens.Count: > 0 };
            if (hasModel == result.GetValue(withdrawn)) result.AddError("specify either MODEL or --withdrawn");
        });
        return commandLine.Bind(
            command,
            // A withdrawn model needs no --now, and one that is listed again meanwhile must not be erased.
            parsed => new Options(
                parsed.GetValue(model) ?? [], parsed.GetValue(withdrawn),
                parsed.GetValue(now) && !parsed.GetValue(withdrawn), parsed.GetValue(yes)),
            RunAsync);
    }

    private static async Task<ExitCode> RunAsync(Options options, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var previews = await PreviewAsync(options, daemon);
        if (previews.Count == 0)
            return session.Print(new UnshareOutput(), text => text.Line($"{UnshareMessages.NoneWithdrawn}."));
        Confirm(previews.FindAll(UnshareConsent.IsNeeded), options, session);
        session.BeginChange("weightswarm ls");
        var output = new UnshareOutput();
        List<ScarceModel> scarce = [];
        try
        {
            foreach (var preview in previews)
            {
                var request = new UnshareRequest
                {
                    Model = preview.InfoHashV2,
                    Now = options.Now,
                    Consent = UnshareConsent.FromPreview(preview),
                };
                // No timeout: deleting terabytes can take minutes.
                var reply = await daemon.Client.UnshareAsync(request, daemon.Streaming());
                scarce.AddRange(reply.Scarce);
                if (session.Json && options.Models.Length != 1) output.Models.Add(reply);
                else session.Print(reply, text => WriteText(text, reply));
            }
        }
        finally
        {
            // A script must learn what was removed before a failure too.
            if (output.Models.Count > 0) session.Print(output, _ => { });
        }
        if (!options.Yes && await OneCopyPrompt.AskAsync(session, scarce))
            session.PrintHint("To follow the handover: weightswarm donations");
        return ExitCode.Ok;
    }

    /// <summary>Resolves every name before anything is changed.</summary>
    private static async Task<List<UnshareReply>> PreviewAsync(Options options, DaemonConnection daemon)
    {
        if (options.Withdrawn)
            return [.. (await daemon.Client.PreviewUnshareWithdrawnAsync(new(), daemon.Streaming())).Models];
        List<UnshareReply> previews = [];
        foreach (var name in options.Models)
        {
            var preview = await daemon.Client.UnshareAsync(
                new UnshareRequest { Model = name, Now = options.Now, Preview = true }, daemon.Unary());
            if (!previews.Exists(other => other.InfoHashV2 == preview.InfoHashV2)) previews.Add(preview);
        }
        return previews;
    }

    /// <summary>Shows what would be erased, and returns only if the user agrees.</summary>
    /// <exception cref="CommandException">The user did not agree, or could not be asked.</exception>
    private static void Confirm(List<UnshareReply> deleted, Options options, CliSession session)
    {
        if (deleted.Count == 0) return;
        foreach (var preview in deleted)
        {
            session.PrintHint(UnshareMessages.DescribeDeletion(preview));
            session.PrintHint(UnshareMessages.DescribeOtherCopies(preview));
        }
        var question = deleted.Count == 1 ? "Delete it?" : $"Delete these {deleted.Count} models?";
        if (options.Yes || (session.CanAsk && session.Confirm(question))) return;
        var risk = deleted.Exists(UnshareConsent.MayLoseData) ? ", although that may delete a last copy" : "";
        throw new CommandException(
            ErrorCode.NotConfirmed, "nothing was changed" + (session.CanAsk ? "" : $"; add --yes to confirm{risk}"));
    }

    private static void WriteText(TextOutput text, UnshareReply reply)
    {
        text.Line($"{reply.GetLabel(reply.Revision)} is no longer shared by this node");
        foreach (var effect in UnshareMessages.DescribeEffects(reply)) text.Line(effect);
        var knowsCopies = reply is { HasOtherCopies: true } and ({ OtherCopies: 0 } or { LastCommits.Count: 0 });
        if (reply is { Deletes: false, InDonation: true })
            text.Line(RiskyRemedy.DeleteNow(reply.InfoHashV2, knowsCopies ? reply.OtherCopies : null).Text);
        if (reply.Rule == 0) return;
        text.Line($"This node will not fetch {(reply.RuleCoversName ? "any revision of it" : "it")} again. To remove " +
            $"that rule: weightswarm accept {reply.Rule}");
    }
}
