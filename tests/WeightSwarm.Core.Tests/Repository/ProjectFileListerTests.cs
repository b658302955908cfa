using System.Diagnostics;

namespace WeightSwarm.Tests.Repository;

public sealed class ProjectFileListerTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("weightswarm-source-").FullName;

    public ProjectFileListerTests() =>
        Run("mkdir -p src/obj tests model; echo obj/ >.gitignore; touch WeightSwarm.sln src/A.cs src/obj/B.cs");

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void Archive_LeavesOutStrayFiles()
    {
        Run("touch try.log notes.md model/README.md src/A.cs.orig src/._A.cs tests/log tests/out.txt tests/a.json");
        Run("touch tests/run; chmod +x tests/run");

        Assert.Equal("WeightSwarm.sln src/A.cs tests/run", string.Join(' ', ProjectFileLister.List(_root)));
    }

    // Core's quick tests need only the SDK, and this needs git.
    [Fact]
    [Trait("takes", "medium")]
    public void Clone_HasTrackedFilesOfAnyType_AndNewCode()
    {
        Run("touch any.txt; git init --quiet; git add --all; rm src/A.cs; touch try.log src/notes.md src/New.cs");

        Assert.Equal(".gitignore WeightSwarm.sln any.txt src/New.cs", string.Join(' ', ProjectFileLister.List(_root)));
    }

    private void Run(string script)
    {
        using var shell = Process.Start(new ProcessStartInfo("sh", ["-ec", script]) { WorkingDirectory = _root })!;
        shell.WaitForExit();
        Assert.Equal(0, shell.ExitCode);
    }
}
