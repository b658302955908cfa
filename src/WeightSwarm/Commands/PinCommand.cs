using WeightSwarm.Cli.Output;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>pin [MODEL]</c> and <c>unpin MODEL</c>: choose the models that this node keeps whole.</summary>
internal static class PinCommand
{
    private sealed record Options(string Model, bool Pin);

    public static Command CreatePin(CommandLine commandLine)
    {
        var model = new Argument<string?>("MODEL")
        {
            Description = "Model to pin; without it, list the pinned models",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command("pin", "Keep a whole copy of a model in this node's donated space") { model };
        return commandLine.Bind(command, parsed => new Options(parsed.GetValue(model) ?? "", Pin: true), RunAsync);
    }

    public static Command CreateUnpin(CommandLine commandLine)
    {
        var model = CommonOptions.Model();
        var command = new Command("unpin", "Unpin a model, so that this node no longer has to keep all of it")
        {
            model,
        };
        return commandLine.Bind(command, parsed => new Options(parsed.GetRequiredValue(model), Pin: false), RunAsync);
    }

    private static async Task<ExitCode> RunAsync(Options options, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var request = new PinRequest { Model = options.Model };
        var reply = options.Pin ? await daemon.Client.PinAsync(request, daemon.Unary())
            : await daemon.Client.UnpinAsync(request, daemon.Unary());
        session.Print(
            "pins", json => json.WriteObjects("models", reply.Pinned, ModelJsonFields.Write),
            text => WriteText(text, reply, options.Pin));
        return ExitCode.Ok;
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
