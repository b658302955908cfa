using System.Reflection;
using System.Runtime.InteropServices;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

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
        var output = new VersionOutput
        {
            Version = ProgramVersion,
            Commit = Parts.ElementAtOrDefault(1) ?? "",
            Runtime = RuntimeInformation.FrameworkDescription,
            Platform = RuntimeInformation.RuntimeIdentifier,
        };
        return Task.FromResult(session.Print(output, text => text.Line($"weightswarm {output.Version}")));
    }
}
