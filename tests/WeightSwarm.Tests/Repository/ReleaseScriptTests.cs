using System.Text.Json;
using System.Text.RegularExpressions;

namespace WeightSwarm.Tests.Repository;

/// <summary>Runs .ci/release on stand-ins for the packages, and types the commands of its release notes.</summary>
public sealed class ReleaseScriptTests : IDisposable
{
    private const string Repository = "https://example.org/lab/weightswarm";

    private static readonly string[] _files =
    [
        "weightswarm_9.9_amd64.deb", "weightswarm_9.9_arm64.deb",
        "weightswarm-9.9-x86_64.tar.gz", "weightswarm-9.9-aarch64.tar.gz",
        "weightswarm-9.9-amd64.image.tar", "weightswarm-9.9-arm64.image.tar",
    ];

    private readonly string _folder = Directory.CreateTempSubdirectory("weightswarm-release-").FullName;

    public ReleaseScriptTests()
    {
        Directory.CreateDirectory(Release);
        foreach (var file in _files) File.WriteAllText(Path.Combine(Release, file), file);
        ScriptResult.Run("cd \"$1\" && sha256sum weightswarm* >SHA256SUMS", Release).AssertExitCode(0);
    }

    private string Release => Path.Combine(_folder, "release");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Notes_InstallEachDownload_UnlessItIsDamaged()
    {
        var blocks = Regex.Matches(PrintNotes().AssertExitCode(0), "```sh\n([^`]*)```");

        Assert.Equal(_files.Length, blocks.Count);
        foreach (var (file, commands) in _files.Zip(blocks.Select(block => block.Groups[1].Value)))
        {
            Assert.Matches($"installing .*{Regex.Escape(file)}", Type(commands).AssertExitCode(0));
            File.AppendAllText(Path.Combine(Release, file), "damage");
            Assert.DoesNotContain("installing", Type(commands).AssertExitCode(1), StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Notes_ForAnIncompleteRelease_Fail()
    {
        File.Delete(Path.Combine(Release, _files[3]));

        Assert.Contains("not a complete release", PrintNotes().AssertExitCode(1), StringComparison.Ordinal);
    }

    [Fact]
    public void Build_WithAnotherVersionsTag_Fails() => Assert.Contains(
        "the tag is 'v0.0.1'", ScriptResult.Run(".ci/release build v0.0.1").AssertExitCode(1),
        StringComparison.Ordinal);

    [Fact]
    public void Stages_BlockARelease_ExceptTheComparisonAndTheNewestToolchain()
    {
        using var matrix = JsonDocument.Parse(ScriptResult.Run(".ci/release stages").AssertExitCode(0));

        var stages = matrix.RootElement.GetProperty("include").EnumerateArray()
            .ToLookup(job => job.GetProperty("advisory").GetBoolean(), job => job.GetProperty("stage").GetString());

        Assert.Equal("comparison toolchain", string.Join(' ', stages[true]));
        Assert.All(
            RepositoryFiles.All.Where(path => Regex.IsMatch(path, @"^tests/packaging/\w+$")),
            script => Assert.Contains(Path.GetFileName(script), stages[false]));
    }

    private ScriptResult PrintNotes() =>
        ScriptResult.Run("RELEASE_UNDER_TEST=$1 .ci/release notes \"$2\"", Release, Repository);

    private ScriptResult Type(string commands) => ScriptResult.Run(
        $$"""
        cd "$1"
        curl() { [[ $2 == {{Repository}}/releases/download/v*/* ]] && cp "release/${2##*/}" .; }
        sudo() { echo "installing $*"; }
        tar() { sudo "$@"; }
        docker() { sudo "$@"; }
        {{commands}}
        """,
        _folder);
}
