using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Repository;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Upgrades;

/// <summary>Released programs, built from this repository's history.</summary>
internal static class ReleasedProgram
{
    /// <summary>
    /// The <c>runs</c> trait of CI's tests with these programs. CI makes managed builds of them, which are too slow
    /// beside the other daemon tests.
    /// </summary>
    public const string Stage = "releases";

    /// <summary>The path of a release's executable.</summary>
    /// <exception cref="MissingPrerequisiteException">It has not been built.</exception>
    public static string Find(string commit)
    {
        var path = RepositoryFiles.Absolute($"out/released/{commit}/weightswarm");
        Prerequisites.Require(File.Exists(path), $"needs {path}, which tests/run builds from the Git history");
        return path;
    }

    /// <summary>Runs a release's command line against a daemon, with --json.</summary>
    public static Task<RunResult> RunAsync(string commit, DaemonProcess node, params string[] command) =>
        RunResult.RunAsync(Find(commit), ["--state", node.State, "--json", .. command]);
}
