using WeightSwarm.IntegrationTests.Daemon.Support;
using WeightSwarm.Tests.Repository;

namespace WeightSwarm.IntegrationTests.Years;

/// <summary>Released programs, built from this repository's history.</summary>
internal static class ReleasedProgram
{
    /// <summary>The path of a release's executable.</summary>
    /// <exception cref="FileNotFoundException">It has not been built.</exception>
    public static string Find(string commit)
    {
        var path = RepositoryFiles.Absolute($"out/released/{commit}/weightswarm");
        return File.Exists(path)
            ? path : throw new FileNotFoundException($"{path} is missing: tests/run --long builds it");
    }

    /// <summary>Runs a release's command line against a daemon, with --json.</summary>
    public static Task<RunResult> RunAsync(string commit, DaemonProcess node, params string[] command) =>
        RunResult.RunAsync(Find(commit), ["--state", node.State, "--json", .. command]);
}
