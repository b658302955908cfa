using System.Diagnostics;

namespace WeightSwarm.Tests.Repository;

/// <summary>The exit code of a bash script that ran in the repository, and its stdout and stderr together.</summary>
internal sealed record ScriptResult(int ExitCode, string Output)
{
    /// <summary>Runs the script, with the arguments as <c>$1</c> and so on.</summary>
    public static ScriptResult Run(string script, params string[] arguments)
    {
        var start = new ProcessStartInfo("bash", ["-c", $"exec 2>&1\n{script}", "bash", .. arguments])
        {
            WorkingDirectory = RepositoryFiles.Root,
            RedirectStandardOutput = true,
        };
        // These would belong to the tests/run that started this test.
        start.Environment.Remove("STAGE_TIMES");
        start.Environment.Remove("RELEASE_UNDER_TEST");
        using var shell = Process.Start(start)!;
        var output = shell.StandardOutput.ReadToEnd();
        shell.WaitForExit();
        return new ScriptResult(shell.ExitCode, output);
    }

    /// <summary>Asserts the exit code, and returns the output.</summary>
    public string AssertExitCode(int expected)
    {
        Assert.True(ExitCode == expected, $"the script exited with {ExitCode} instead of {expected}:\n{Output}");
        return Output;
    }
}
