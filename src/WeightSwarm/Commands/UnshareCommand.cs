using System.CommandLine;
using WeightSwarm.Cli.Output;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>unshare MODEL</c>: ends this node's part in one model.</summary>
internal static class UnshareCommand
{
    internal sealed record Options(string Model);

    public static Command Create(CommandLine commandLine)
    {
        var model = CommonOptions.Model();
        var command = new Command(
            "unshare", "Stop sharing one model; your own files stay, and what you keep for others goes") { model };
        // Never `withdraw`: who tidies a disk up must not take a model from the network.
        command.Aliases.Add("rm");
        commandLine.Bind(command, parsed => new Options(parsed.GetRequiredValue(model)), RunAsync);
        return command;
    }

    private static async Task<ExitCode> RunAsync(Options options, Session session)
    {
        using var daemon = await session.ConnectAsync();
        var reply = await daemon.Client.UnshareAsync(new UnshareRequest { Model = options.Model }, daemon.Unary());
        session.Print("unshare", json =>
        {
            json.WriteString("name", reply.Name);
            json.WriteString("revision", reply.Revision);
            json.WriteStrings("folders", reply.Folders);
            json.WriteNumber("slices_left", reply.SlicesLeft);
            json.WriteNumber("bytes_left", reply.BytesLeft);
            json.WriteNumber("rule", reply.Rule);
        }, text => Write(text, reply));
        return ExitCode.Ok;
    }

    private static void Write(TextOutput text, UnshareReply reply)
    {
        text.Line($"{reply.Name}@{reply.Revision} is not shared by this node any more");
        foreach (var folder in reply.Folders) text.Line($"Your files stay as they are in {folder}");
        if (reply.SlicesLeft > 0)
            text.Line($"{Words.Count(reply.SlicesLeft, "part")} in donated folders, "
                + $"{Everyday.Size(reply.BytesLeft)}, will go once other nodes have proved their copies: "
                + "`weightswarm donations` shows how far that is");
        text.Line($"No copy of it is taken again. To allow that: weightswarm accept {reply.Rule}");
    }
}
