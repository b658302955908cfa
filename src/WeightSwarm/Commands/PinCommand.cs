using WeightSwarm.Cli.Output;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>pin [MODEL]</c> and <c>unpin MODEL</c>: choose the models that this node keeps whole.</summary>
internal static class PinCommand
{
    public static Command CreatePin(CommandLine commandLine)
    {
        var model = new Argument<string?>("MODEL")
        {
            Description = "Model to pin; without it, list the pinned models",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command("pin", "Keep a whole copy of a model in this node's donated space") { model };
        return commandLine.BindCall(
            command,
            (daemon, parsed) => daemon.Client.PinAsync(new() { Model = parsed.GetValue(model) ?? "" }, daemon.Unary()),
            (text, reply) => WriteText(text, reply, pin: true));
    }

    public static Command CreateUnpin(CommandLine commandLine)
    {
        var model = CommonOptions.Model();
        var command = new Command("unpin", "Unpin a model, so that this node no longer has to keep all of it")
        {
            model,
        };
        return commandLine.BindCall(
            command,
            (daemon, parsed) => daemon.Client.UnpinAsync(
                new() { Model = parsed.GetRequiredValue(model) }, daemon.Unary()),
            (text, reply) => WriteText(text, reply, pin: false));
    }

    private static void WriteText(TextOutput text, PinsReply reply, bool pin)
    {
        if (reply.Model is { } model)
        {
            text.Line(!pin ? $"Unpinned {model.Name}. Its parts stay here until the network no longer needs them."
                : model.SlicesHeld == model.Slices ? $"Pinned {model.Name}. This node has all of it."
                : $"Pinned {model.Name}. This node has {model.SlicesHeld} of {Plural.Format(model.Slices, "part")} " +
                    "and is fetching the rest; `weightswarm pin` shows the progress.");
            return;
        }
        if (reply.Pinned.Count == 0)
        {
            text.Line("No model is pinned. To pin one: weightswarm pin MODEL");
            return;
        }
        var table = new Table("MODEL", ">SIZE", "KEPT HERE");
        foreach (var pinned in reply.Pinned)
            table.Add(
                $"{pinned.Name}@{DisplayFormatter.Abbreviate(pinned.Revision)}", ByteSize.FormatCompact(pinned.Bytes),
                pinned.SlicesHeld == pinned.Slices ? "all" : $"{pinned.SlicesHeld} of {pinned.Slices} parts");
        text.Table(table);
    }
}
