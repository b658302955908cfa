using WeightSwarm.Cli.Output;
using WeightSwarm.Cli.Usage;
using WeightSwarm.Control.Replies;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>pin [MODEL…]</c> and <c>unpin MODEL…</c>: choose the models that this node keeps whole.</summary>
internal static class PinCommand
{
    private static CommandGuide Guide => new(
        "docs/disk-space.md",
        [
            new("weightswarm pin Qwen/Qwen3-8B", "Keep all of a model on this node"),
            new("weightswarm pin", "List the pinned models"),
            new("weightswarm unpin Qwen/Qwen3-8B", "Remove the pin"),
        ]);

    public static Command CreatePin(CommandLine commandLine)
    {
        var model = new Argument<string[]>("MODEL")
        {
            Description = "Models to pin; without any, list the pinned models",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var command = new GuidedCommand("pin", "Keep a complete copy of a model in this node's donated space", Guide)
        {
            model,
        };
        return commandLine.Bind(command, (parsed, session) => RunAsync(parsed.GetValue(model) ?? [], true, session));
    }

    public static Command CreateUnpin(CommandLine commandLine)
    {
        var model = CommonOptions.Models();
        var command = new Command("unpin", "Unpin a model, so that this node no longer has to keep all of it")
        {
            model,
        };
        return commandLine.Bind(command, (parsed, session) => RunAsync(parsed.GetRequiredValue(model), false, session));
    }

    private static async Task<ExitCode> RunAsync(string[] names, bool pin, CliSession session)
    {
        var request = names is [var only] ? new PinRequest { Model = only } : new PinRequest { Models = { names } };
        var reply = await session.CallAsync(daemon =>
            pin ? daemon.Client.PinAsync(request, daemon.Unary()) : daemon.Client.UnpinAsync(request, daemon.Unary()));
        return session.Print(reply, text =>
        {
            if (reply.Model is null) WriteList(text, reply);
            else text.Line(FormatChange(reply.Model, pin));
            foreach (var model in reply.Changed.Skip(1)) text.Line(FormatChange(model, pin));
        });
    }

    private static string FormatChange(ModelInfo model, bool pin)
    {
        var name = model.GetLabel(DisplayFormatter.Abbreviate(model.Revision));
        return !pin ? $"Unpinned {name}. It stays here until the network no longer needs this copy."
            : LocalHoldingFormatter.DescribeUnavailable(model) is { } away ? $"Pinned {name}. It is {away}."
            : model.SlicesHeld == model.Slices ? $"Pinned {name}. This node has all of it."
            : $"Pinned {name}. This node is fetching it, and has " +
                $"{ModelShareFormatter.Format(model.SlicesHeld, model.Slices)} of it so far; " +
                "`weightswarm pin` shows the progress.";
    }

    private static void WriteList(TextOutput text, PinsReply reply)
    {
        if (reply.Pinned.Count == 0)
        {
            text.Line("No model is pinned. To pin one: weightswarm pin MODEL");
            return;
        }
        var table = new Table("MODEL", ">SIZE", "KEPT HERE");
        foreach (var pinned in reply.Pinned)
            table.Add(
                pinned.GetLabel(DisplayFormatter.Abbreviate(pinned.Revision)), ByteSize.FormatCompact(pinned.Bytes),
                LocalHoldingFormatter.DescribeUnavailable(pinned)
                    ?? text.FormatShare(pinned.SlicesHeld, pinned.Slices));
        text.Table(table);
    }
}
