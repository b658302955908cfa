namespace WeightSwarm.Tests.Repository;

public class EnginePatchTests
{
    [Fact]
    public void EveryPatch_NamesItsReasonAndAnExistingTest()
    {
        var patches = RepositoryFiles.Below("deploy/engine", ".patch").ToArray();

        Assert.NotEmpty(patches);
        RepositoryFiles.AssertNone("start the patch with a line 'Reason: ...'",
            patches.Where(patch => !ReadField(patch, "Reason: ").Any()));
        RepositoryFiles.AssertNone("add a line 'Test: ...' with a test that fails without the patch",
            patches.Where(patch => !ReadField(patch, "Test: ").Any()));
        RepositoryFiles.AssertNone("a patch names a test that does not exist",
            patches.SelectMany(patch => ReadField(patch, "Test: ")).Where(test => !Exists(test)));
    }

    private static IEnumerable<string> ReadField(string patch, string prefix) => RepositoryFiles.Lines(patch)
        .Where(line => line.StartsWith(prefix, StringComparison.Ordinal)).Select(line => line[prefix.Length..]);

    // A test is a C# method as Class.Method, a script, or a C++ function.
    private static bool Exists(string test)
    {
        if (test.Split('.') is [var type, var method]) return AnyTestFileContains($"/{type}.cs", $" {method}(");
        return RepositoryFiles.All.Contains(test) || AnyTestFileContains(".cpp", $"TEST({test})");
    }

    private static bool AnyTestFileContains(string ending, string text) => RepositoryFiles.Below("tests", ending)
        .Any(path => RepositoryFiles.Text(path).Contains(text, StringComparison.Ordinal));
}
