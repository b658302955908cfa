using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>env</c>: prints the settings that point other programs at the daemon.</summary>
internal static class EnvCommand
{
    // The first entry is the default, because most programs read these variables.
    private static readonly (string Tool, Func<string, string[]> Lines)[] _tools =
    [
        ("transformers", ForPython),
        ("huggingface_hub", ForPython),
        ("vllm", ForPython),
        // MODEL_ENDPOINT takes precedence over HF_ENDPOINT.
        ("llama.cpp", url => [$"export MODEL_ENDPOINT={url}/"]),
        ("transformers.js", url => [$"env.remoteHost = \"{url}/\";"]),
        ("huggingface.js", url => [$"await snapshotDownload({{ repo: \"ORG/MODEL\", hubUrl: \"{url}\" }});"]),
    ];

    /// <param name="Tool">Null for the common environment variables.</param>
    internal sealed record Options(string? Tool);

    public static Command Create(CommandLine commandLine)
    {
        var tool = new Argument<string?>("TOOL")
        {
            Description = "Tool to configure (default: the variables most tools read, for eval \"$(weightswarm env)\")",
            Arity = ArgumentArity.ZeroOrOne,
        };
        tool.AcceptOnlyFromAmong([.. _tools.Select(one => one.Tool)]);
        var command = new Command("env", "Print environment variables that point tools at this node") { tool };
        commandLine.Bind(command, parsed => new Options(parsed.GetValue(tool)), RunAsync);
        return command;
    }

    public static async Task<ExitCode> RunAsync(Options options, Session session)
    {
        using var daemon = await session.ConnectAsync();
        var reply = await daemon.Client.StatusAsync(new StatusRequest(), daemon.Unary());
        var url = FormattableString.Invariant($"http://127.0.0.1:{reply.Ports.Http}");
        var lines = _tools.First(one => options.Tool is null || one.Tool == options.Tool).Lines(url);
        session.Print("env",
            json =>
            {
                json.WriteString("url", url);
                json.WriteStartArray("lines");
                foreach (var line in lines) json.WriteStringValue(line);
                json.WriteEndArray();
            },
            _ => session.Terminal.Out.Write(string.Concat(lines.Select(line => $"{line}\n"))));
        return ExitCode.Ok;
    }

    // The second variable stops clients from sending the user's Hugging Face token.
    private static string[] ForPython(string url) =>
        [$"export HF_ENDPOINT={url}", "export HF_HUB_DISABLE_IMPLICIT_TOKEN=1"];
}
