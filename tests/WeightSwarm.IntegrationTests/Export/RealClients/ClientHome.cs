using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Torrent;

namespace WeightSwarm.IntegrationTests.Export.RealClients;

/// <summary>A user's home folder and environment, in which the real clients and the CLI run.</summary>
internal sealed class ClientHome(string folder)
{
    public string Folder => folder;

    /// <summary>The complete environment. Nothing is inherited, so no token or proxy of the tester is used.</summary>
    public Dictionary<string, string> Variables { get; } = new()
    {
        ["HOME"] = Directory.CreateDirectory(folder).FullName,
        ["PATH"] = $"{RealClientFactAttribute.Prefix}/bin:/usr/bin:/bin",
    };

    /// <summary>Runs a client that must succeed, and returns its standard output.</summary>
    public async Task<string> RunAsync(params string[] command) =>
        (await RunResult.RunAsync("env", BuildArguments(command), folder)).Succeeded().Output.Trim();

    /// <summary>Starts a client. As in a shell, NAME=VALUE words may precede it.</summary>
    public ExternalProgram Start(params string[] command) => ExternalProgram.Start("env", BuildArguments(command));

    /// <summary>Runs a WeightSwarm command that must succeed, and returns its JSON output.</summary>
    public async Task<JsonElement> AskAsync(DaemonProcess node, params string[] command) =>
        (await CommandLineUnderTest.RunAsync(
            ["--state", node.State, "--json", .. command], Variables.GetValueOrDefault)).Succeeded().Json;

    /// <summary>Sets the variables that <c>weightswarm env</c> prints for a node.</summary>
    public async Task UseEndpointAsync(DaemonProcess node)
    {
        foreach (var line in (await AskAsync(node, "env")).GetProperty("lines").EnumerateArray())
        {
            var setting = line.GetString()!["export ".Length..].Split('=', 2);
            Variables[setting[0]] = setting[1];
        }
    }

    private string[] BuildArguments(string[] command) =>
        ["-i", .. Variables.Select(variable => $"{variable.Key}={variable.Value}"), .. command];
}
