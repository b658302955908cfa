using System.Text.RegularExpressions;

namespace WeightSwarm.Tests.Repository;

public sealed class MetaKeyUsageTests
{
    // These bind the name of a MetaKey.
    private static readonly string[] _writers =
        ["MetaTableExtensions.cs", "UnsharedModelStore.cs", "ModelFolderStateStore.cs"];

    [Fact]
    public void Sql_WritesNoUndeclaredKey() => RepositoryFiles.AssertNone(
        "Declare a MetaKey, which says whether a backup keeps it, and call SetMeta",
        RepositoryFiles.Matches(
            RepositoryFiles.Below("src", ".cs").Where(path => !_writers.Contains(Path.GetFileName(path))),
            new Regex(@"\bINTO meta\b|\bmeta SET\b")));
}
