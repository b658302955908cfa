using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Cli.Usage;
using WeightSwarm.Export.Endpoint;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>env</c>: prints the settings that point other programs at the daemon.</summary>
internal static class EnvCommand
{
    // Stops clients from sending the user's Hugging Face token.
    private const string WithholdToken = $"export {HubClientSettings.WithholdToken}";
    private const string UnsetToken = "unset HF_TOKEN";

    // The first entry is the default, because most programs read these variables.
    private static readonly (string Tool, Func<string, string[]> Lines)[] _tools =
    [
        ("transformers", ForPython),
        ("huggingface_hub", ForPython),
        ("vllm", ForPython),
        // MODEL_ENDPOINT takes precedence over HF_ENDPOINT. llama.cpp has no switch for the token.
        ("llama.cpp", url => [$"export MODEL_ENDPOINT={url}/", UnsetToken]),
        // Ollama has no such setting: the server is part of a model's name.
        ("ollama", url => [$"ollama pull --insecure {new Uri(url).Authority}/ORG/MODEL:Q4_K_M"]),
        ("transformers.js", url => [$"env.remoteHost = \"{url}/\";"]),
        ("huggingface.js", url => [$"await snapshotDownload({{ repo: \"ORG/MODEL\", hubUrl: \"{url}\" }});"]),
    ];

    private static CommandGuide Guide => new(
        "docs/use-models.md",
        [
            new("eval \"$(weightswarm env)\"", "Make the programs in this shell load models from this node"),
        ]);

    public static Command Create(CommandLine commandLine)
    {
        var tool = Syntax.OptionalArgument(
            "TOOL", $"Tool to print settings for: {string.Join(", ", _tools.Select(one => one.Tool))} (default: the " +
            "variables that most tools read)");
        tool.AcceptOnlyFromAmong([.. _tools.Select(one => one.Tool)]);
        var command = new GuidedCommand("env", "Print environment variables that point tools at this node", Guide)
        {
            tool,
        };
        return commandLine.Bind(command, parsed => parsed.GetValue(tool), RunAsync);
    }

    private static async Task<ExitCode> RunAsync(string? tool, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var reply = await daemon.Client.StatusAsync(new StatusRequest(), daemon.Unary());
        var user = RemoteAccessReport.LocateUser(session);
        var access = await daemon.Client.ShowDashboardAsync(new ShowDashboardRequest { User = user }, daemon.Unary());
        // The programs that load models run outside the node's container.
        var url = user.InContainer && access is { EndpointUrl.Length: > 0, EndpointPrivate: false } ? access.EndpointUrl
            : reply.Ports.Http > 0 ? RemoteAccessReport.GetLocalUrl(reply.Ports.Http)
            : throw new CommandException(
                ErrorCode.Setup,
                "the endpoint's port (network.http-port) is unavailable: `weightswarm status` says why");
        var lines = _tools.First(one => tool is null || one.Tool == tool).Lines(url);
        var hub = await GetFallbackHubAsync(daemon);
        // Gated and private models load from the fallback hub only with the user's token.
        if (hub.Length > 0) lines = [.. lines.Except([WithholdToken, UnsetToken])];
        session.Print(
            new EnvOutput { Url = url, Fallback = hub, Lines = { lines } },
            _ => session.Terminal.Out.Write(string.Concat(lines.Select(line => $"{line}\n"))));
        // Under eval, the other hints would appear in every new shell.
        if (session.Terminal.OutIsTerminal || user.InContainer) RemoteAccessReport.PrintEndpointHint(session, access);
        if (!session.Terminal.OutIsTerminal) return ExitCode.Ok;
        session.PrintHint(hub.Length > 0
            ? $"Requests for uncatalogued models go to {hub}, with your Hugging Face token if you have one."
            : "Only catalogued models will load. To get the others from Hugging Face, run " +
                "`weightswarm config set hub.fallback https://huggingface.co`.");
        return ExitCode.Ok;
    }

    /// <summary>Returns the server for models that are not in the catalogue (hub.fallback); empty for none.</summary>
    private static async Task<string> GetFallbackHubAsync(DaemonConnection daemon)
    {
        var reply = await daemon.Client.ShowSettingsAsync(new ShowSettingsRequest(), daemon.Unary());
        return reply.Settings.FirstOrDefault(one => one.Name == SettingTable.HubFallback.Name)?.Value ?? "";
    }

    private static string[] ForPython(string url) =>
        [.. HubClientSettings.List(url).Select(setting => $"export {setting}")];
}
