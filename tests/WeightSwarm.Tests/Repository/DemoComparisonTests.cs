using System.Diagnostics;

namespace WeightSwarm.Tests.Repository;

/// <summary>Runs the last step of deploy/try, which compares the restored files with the user's folder.</summary>
public sealed class DemoComparisonTests : IDisposable
{
    private const string Script = """
        . deploy/common.sh; . deploy/lib/try-files.sh
        temporary=$1 folder=$1/model restored=$1/restored
        cd "$temporary"
        mkdir -p model/.cache model/sub
        for file in blob model/{.cache/lock,.gitattributes,-,'sub/a [1]*'}; do echo "$file" >"$file"; done
        ln -s ../blob model/weights
        cp -rL model restored
        rm -r restored/.cache
        echo '{"models": [{"left_out": [{"path": ".cache"}]}]}' >preview.json
        eval "$2"
        compare_files
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("weightswarm-demo-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("true", 0, "all 4 files are identical")]
    [InlineData("echo >>restored/weights", 1, "./weights")]
    [InlineData("rm restored/.gitattributes", 1, "./.gitattributes")]
    [InlineData("cp -r model/.cache restored", 1, "./.cache/lock")]
    public void OnlyWhatAddLeftOut_MayDiffer(string change, int code, string message)
    {
        string[] arguments = ["-euo", "pipefail", "-c", $"exec 2>&1\n{Script}", "try", _folder, change];
        using var shell = Process.Start(new ProcessStartInfo("bash", arguments)
        {
            WorkingDirectory = RepositoryFiles.Root,
            RedirectStandardOutput = true,
        })!;
        var output = shell.StandardOutput.ReadToEnd();
        shell.WaitForExit();

        Assert.Contains(message, output, StringComparison.Ordinal);
        Assert.Equal(code, shell.ExitCode);
    }
}
