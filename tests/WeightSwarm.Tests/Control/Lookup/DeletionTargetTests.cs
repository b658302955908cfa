using WeightSwarm.Control.Lookup;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Core.Content.Models;

namespace WeightSwarm.Tests.Control.Lookup;

/// <summary>A reference to one commit never gives a destructive command the whole model.</summary>
public sealed class DeletionTargetTests
{
    private static readonly CatalogueEntry _first = NamedEntry.Create("lab/m", new('a', 40), 1);

    private static readonly CatalogueEntry _model = _first with
    {
        Attachments =
            [Commit(new('b', 40), new GitRef("v1", true, 1)), Commit(new('c', 40), new GitRef("main", false, 2))],
    };

    [Theory]
    [InlineData("lab/m@aaaaaaaaaaaa", null)]
    [InlineData("lab/m@bbbbbbbbbbbb", 'b')]
    [InlineData("m@v1", 'b')]
    [InlineData("lab/m@main", 'c')]
    [InlineData("https://huggingface.co/lab/m/tree/v1", 'b')]
    public void OneCommit_IsRefused_WithAllCommitsAndTheModelsId(string name, char? attached)
    {
        var target = CreateTarget(name, _model, local: null);

        var error = Assert.Throws<CommandException>(() => target.RequireWholeModel("unshare")).Message;

        Assert.Contains("lab/m@cccccccccccc, lab/m@bbbbbbbbbbbb, lab/m@aaaaaaaaaaaa", error, StringComparison.Ordinal);
        Assert.Contains($"unshare {$"{_model.ModelId}"[..12]}`", error, StringComparison.Ordinal);
        Assert.Equal(attached, target.AttachedCommit?.Revision[0]);
    }

    [Fact]
    public void Head_MeansTheWholeModel_IfTheOtherCommitsAreItsHistory()
    {
        var history = Commit(new('b', 40), new GitRef("v1", true, 1)) with { IsHistory = true };
        var model = _first with { Attachments = [history] };

        Assert.Same(model, CreateTarget("lab/m@aaaaaaaaaaaa", model, model).RequireWholeModel("unshare"));
        Assert.Throws<CommandException>(() => CreateTarget("lab/m@v1", model, model).RequireWholeModel("unshare"));
    }

    [Fact]
    public void NameOrId_MeansTheWholeModel() => Assert.All(
        ["lab/m", "https://huggingface.co/lab/m", $"{_model.ModelId}"],
        name => Assert.Same(_model, CreateTarget(name, _model, _model).RequireWholeModel("unshare")));

    [Fact]
    public void OnlyCommit_MeansTheModel_UnlessThisNodeHasOthers()
    {
        const string Name = "lab/m@aaaaaaaaaaaa";
        Assert.Same(_first, CreateTarget(Name, _first, _first).RequireWholeModel("unshare"));
        Assert.Throws<CommandException>(() => CreateTarget(Name, _first, _model).RequireWholeModel("unshare"));
    }

    [Fact]
    public void LongHistory_IsCountedInFull_ButNotListed()
    {
        var model = _first with { Attachments = [.. Enumerable.Range(0, 999).Select(n => Commit($"{n:x10}{0:x30}"))] };
        var target = CreateTarget("lab/m@aaaaaaaaaaaa", model, local: null);

        var error = Assert.Throws<CommandException>(() => target.RequireWholeModel("unshare")).Message;

        Assert.Contains("and 990 more", error, StringComparison.Ordinal);
    }

    private static CommitAttachment Commit(string revision, params GitRef[] refs) =>
        new("lab/m", revision, _first.ManifestHash, 1, 1, 1) { Aliases = ModelAliases.Create(refs, []) };

    private static DeletionTarget CreateTarget(string name, CatalogueEntry model, CatalogueEntry? local) =>
        new(ModelReferenceResolver.Resolve(name, new([.. model.ListCommits()])), _ => local);
}
