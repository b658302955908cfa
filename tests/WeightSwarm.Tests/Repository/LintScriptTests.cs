using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Repository;

/// <summary>Every C++ and JavaScript file may be exempt, so only this shows that their linters work.</summary>
[Trait("takes", "medium")]
public sealed class LintScriptTests : IDisposable
{
    // ESLint ignores files outside the repository.
    private readonly string _folder =
        Directory.CreateDirectory(RepositoryFiles.Absolute($"out/lint-{Guid.NewGuid():N}")).FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("clang-tidy", "new.cpp", "double half(int x) { return x / 2.0; }", "2.0", "2", "integer-division")]
    [InlineData("npm", "new.js", "document.title = 'models';", "document", "documnet", "no-undef")]
    public void NewFile_FailsOnlyWithAMistake(
        string tool, string name, string code, string right, string wrong, string rule)
    {
        Prerequisites.RequireTool(tool);

        Lint(name, code).AssertExitCode(0);

        Assert.Contains(rule, Lint(name, code.Replace(right, wrong)).AssertExitCode(1), StringComparison.Ordinal);
    }

    private ScriptResult Lint(string name, string code)
    {
        var path = Path.Combine(_folder, name);
        File.WriteAllText(path, code + "\n");
        return ScriptResult.Run(".ci/lint \"$1\"", path);
    }
}
