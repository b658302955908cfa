using System.Text.Json;

namespace WeightSwarm.Tests.Repository;

public class LibraryNoticeTests
{
    [Fact]
    public void EveryPackageOfTheProgram_HasALicenceNotice()
    {
        var listed = RepositoryFiles.Text("deploy/library-notices.txt").Split([' ', ',', '\n']);
        using var locked = JsonDocument.Parse(RepositoryFiles.Text("src/WeightSwarm/packages.lock.json"));
        var packages = locked.RootElement.GetProperty("dependencies").EnumerateObject()
            .SelectMany(framework => framework.Value.EnumerateObject())
            .Where(package => package.Value.GetProperty("type").GetString() != "Project")
            .Select(package => package.Name).ToList();

        Assert.NotEmpty(packages);
        RepositoryFiles.AssertNone("Add these packages to deploy/library-notices.txt:", packages.Except(listed));
    }
}
