using WeightSwarm.Core.Content.Models;
using WeightSwarm.Export.Restore;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Web.Publishing;

/// <summary>Finds the revision that a name on a site leads to, by the rules of <c>restore</c>.</summary>
internal sealed class MainRevisionSorter(ImmutableArray<CatalogueEntry> entries) : ModelFileResolver
{
    /// <summary>Groups models by name. Each group starts with that revision, and continues with the newest.</summary>
    public static async Task<List<ListedModel>> SortAsync(List<ListedModel> models, CancellationToken cancellation)
    {
        List<ListedModel> sorted = [];
        foreach (var versions in models.GroupBy(model => model.Entry.Model, StringComparer.OrdinalIgnoreCase))
        {
            var resolver = new MainRevisionSorter([.. versions.Select(version => version.Entry)]);
            var main = await resolver.FindMainAsync(versions.Key, cancellation);
            sorted.AddRange(versions.OrderBy(one => one.Entry.ModelId != main).ThenBy(one => -one.Site.AddedMs));
        }
        return sorted;
    }

    protected override ImmutableArray<ModelCommit> Find(string name) => FindUntrusted(name, entries);

    // A name without a quantisation needs no file list.
    protected override Task<(IEnumerable<string>? Paths, string Problem)> ListFilesAsync(
        ModelCommit entry, CancellationToken cancellation) =>
        Task.FromResult<(IEnumerable<string>?, string)>(([], ""));

    protected override string SuggestFileList(ModelCommit entry) => "";

    private async Task<Hash256?> FindMainAsync(string name, CancellationToken cancellation)
    {
        try
        {
            return entries.Length == 1 ? null : (await ResolveAsync(name, [], cancellation))?.Commit.ModelId;
        }
        catch (CommandException)
        {
            // restore would ask which one is meant.
            return null;
        }
    }
}
