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

    private string Copy => Path.Combine(_folder, "repository");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Notes_InstallEachDownload_UnlessItIsDamaged()
    {
        var blocks = Regex.Matches(PrintNotes().AssertExitCode(0), "```sh\n([^`]*SHA256SUMS[^`]*)```");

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
    public void Stages_IncludeEveryPackagingTest()
    {
        using var list = JsonDocument.Parse(ScriptResult.Run(".ci/release stages").AssertExitCode(0));

        var stages = list.RootElement.EnumerateArray().Select(stage => stage.GetString()).ToList();

        Assert.All(
            RepositoryFiles.All.Where(path => Regex.IsMatch(path, @"^tests/packaging/\w+$")),
            script => Assert.Contains(Path.GetFileName(script), stages));
    }

    [Theory]
    [InlineData("true", true)]
    [InlineData("false", false)]
    public void Draft_AfterAFailedStage_StartsWithTheResults_AndReplacesOnlyADraft(string isDraft, bool isReplaced)
    {
        CopyRepository("""echo '[ "$2" = nas ]' >tests/run""");
        RunCopy(".ci/release check arm64 nas").AssertExitCode(1);

        var calls = RunCopy(
            $$"""
            gh() { if [ "$2" = view ]; then echo {{isDraft}}; else echo "gh $*"; fi; }
            export -f gh
            .ci/release draft {{Repository}}
            """).AssertExitCode(0);

        Assert.Matches("gh release create v.* --draft .* --notes ## Tests\n", calls);
        Assert.Equal(isReplaced, calls.Contains("gh release delete", StringComparison.Ordinal));
        Assert.All(
            ["| arm64 | **failed** |", "| nas | passed |", "| chaos | **did not finish** |", .. _files],
            expected => Assert.Contains(expected, calls, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("README.md")]
    [InlineData("docs/install.md")]
    public void Readme_AlsoTheSecondTime_InstallsTheDownload(string page)
    {
        CopyRepository("sed -i 's/<Version>[^<]*/<Version>9.9/' Directory.Build.props");
        RunCopy($".ci/release readme https://example.org/former/name; .ci/release readme {Repository}.git")
            .AssertExitCode(0);

        var text = File.ReadAllText(Path.Combine(Copy, page));

        var commands = Regex.Match(text, "<!-- download -->[^`]*```sh\n([^`]*)```").Groups[1].Value;
        Assert.Contains($"installing apt install ./{_files[0]}", Type(commands).Output, StringComparison.Ordinal);
        Assert.Contains($"({Repository}/issues)", text, StringComparison.Ordinal);
        Assert.DoesNotMatch("no downloads|former/name", text);
        Assert.Equal(DropDownloads(RepositoryFiles.Text(page)), DropDownloads(text));
    }

    [Fact]
    public void Manual_InstallsABuiltPackage_OnlyWhereTheDownloadReplacesIt() => RepositoryFiles.AssertNone(
        "a reader who downloaded the package has no folder 'out'",
        RepositoryFiles.Below("docs", ".md").Append("README.md")
            .Where(page => Regex.IsMatch(DropDownloads(RepositoryFiles.Text(page)), "out/weightswarm_")));

    [Fact]
    public void Readme_WithoutARepositorysUrl_Fails() => Assert.Contains(
        "not a repository's URL", ScriptResult.Run(".ci/release readme git@example.org:lab/w.git").AssertExitCode(1),
        StringComparison.Ordinal);

    [Theory]
    [InlineData(0, "http://mirror.example.org/")]
    [InlineData(22, "http://archive.debian.org/debian/")]
    public void Debian11_ComesFromTheArchive_OnceTheMirrorHasDroppedIt(int curlCode, string source) => Assert.Equal(
        $"deb {source} bullseye main\n",
        ScriptResult.Run(
            $$"""
            . deploy/lib/debian-root.sh
            debian_mirror() { echo http://mirror.example.org/; }
            curl() { return {{curlCode}}; }
            debian_sources bullseye
            """).AssertExitCode(0));

    private static string DropDownloads(string text) => Regex.Replace(text, "(?s)<!-- download.*download -->", "");

    private void CopyRepository(string change) => ScriptResult.Run(
        $"""
        set -e; mkdir "$1"
        cp -r --parents .ci/release* deploy tests/lib tests/run docs/install.md README.md Directory.Build.props "$1"
        cd "$1"; {change}
        """,
        Copy).AssertExitCode(0);

    private ScriptResult RunCopy(string script) =>
        ScriptResult.Run($"set -e; cd \"$1\"; export RELEASE_UNDER_TEST=$2\n{script}", Copy, Release);

    private ScriptResult PrintNotes() =>
        ScriptResult.Run("RELEASE_UNDER_TEST=$1 .ci/release notes \"$2\"", Release, Repository);

    private ScriptResult Type(string commands) => ScriptResult.Run(
        $$"""
        cd "$1"
        curl() { [[ $2 == {{Repository}}/releases/download/v*/* ]] && cp "release/${2##*/}" .; }
        wget() { curl "$@"; }
        sudo() { echo "installing $*"; }
        tar() { sudo "$@"; }
        docker() { sudo "$@"; }
        {{commands}}
        """,
        _folder);
}
