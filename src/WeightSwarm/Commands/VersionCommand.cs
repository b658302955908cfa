using System.Reflection;
using System.Runtime.InteropServices;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>version</c>: prints the CLI's version. <c>status</c> shows the daemon's.</summary>
internal static class VersionCommand
{
    /// <summary>The version without the commit suffix.</summary>
    public static string ProgramVersion => Parts[0];

    // "0.1.0+commit", if the commit was known at build time.
    private static string[] Parts => typeof(VersionCommand).Assembly
        .GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+');

    public static Command Create(CommandLine commandLine) =>
        commandLine.Bind(new Command("version", "Print the version of this program"), RunAsync);

    private static Task<ExitCode> RunAsync(CliSession session)
    {
        var parts = Parts;
        session.Print("version",
            json =>
            {
                json.WriteString("version", parts[0]);
                json.WriteString("commit", parts.ElementAtOrDefault(1));
                json.WriteString("runtime", RuntimeInformation.FrameworkDescription);
                json.WriteString("platform", RuntimeInformation.RuntimeIdentifier);
            },
            text => text.Line($"weightswarm {parts[0]}"));
        return Task.FromResult(ExitCode.Ok);
    }
}
