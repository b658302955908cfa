using WeightSwarm.Import.Add;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Adopt;

/// <summary>
/// A folder that was searched for another program's models. <c>Problem</c> says why it could not be read; it is empty
/// if the folder was read or does not exist.
/// </summary>
public sealed record ToolCacheSearchStatus(ToolCacheFolder Store, string Problem);

/// <summary>The models found on this machine, folder by folder, and every folder that was searched.</summary>
public sealed record LocalModelSearchResult(
    ImmutableArray<DiscoveredModel> Models, ImmutableArray<ToolCacheSearchStatus> Stores);

/// <summary>
/// Finds the models that programs store on this machine. Only lists folders and reads small files and weight headers;
/// writes nothing.
/// </summary>
public static class LocalModelSearch
{
    /// <summary>Searches the given model folders. One that is reachable by several paths is searched once.</summary>
    public static LocalModelSearchResult Run(
        IReadOnlyCollection<ToolCacheFolder> stores, CancellationToken cancellation = default)
    {
        var models = ImmutableArray.CreateBuilder<DiscoveredModel>();
        var searched = ImmutableArray.CreateBuilder<ToolCacheSearchStatus>();
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (var store in stores.Select(store => store with { LmStudioRoot = FindLmStudioRoot(store, stores) }))
        {
            if (!seen.Add(ModelLocation.Resolve(store.Path))) continue;
            var problem = GetReadError(store.Path);
            searched.Add(new ToolCacheSearchStatus(store, problem));
            if (problem.Length > 0 || !Path.Exists(store.Path)) continue;
            foreach (var model in ModelFolderSearch.FindModels(store, cancellation))
                if (seen.Add($"{ModelLocation.Resolve(model.Path)}\n{model.Name}"))
                    models.Add(model);
        }
        return new LocalModelSearchResult(models.ToImmutable(), searched.ToImmutable());
    }

    // A folder that the user gives may be, contain or be inside LM Studio's.
    private static string FindLmStudioRoot(ToolCacheFolder store, IEnumerable<ToolCacheFolder> stores)
    {
        var own = ModelLocation.Resolve(store.Path).TrimEnd('/') + "/";
        return stores.Where(other => other.Tool == KnownToolCaches.LmStudio)
            .Select(other => ModelLocation.Resolve(other.Path))
            .FirstOrDefault(root => own.StartsWith(root + "/", StringComparison.Ordinal)
                || root.StartsWith(own, StringComparison.Ordinal)) ?? "";
    }

    private static string GetReadError(string path)
    {
        if (LinuxFileSyscalls.Stat(path, followLinks: true, out var error) is null)
            return error is LinuxFileSyscalls.NotFound or LinuxFileSyscalls.NotAFolder
                ? "" : LinuxFileSyscalls.Describe(error);
        try
        {
            if (Directory.Exists(path)) _ = Directory.EnumerateFileSystemEntries(path).FirstOrDefault();
            return "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return LinuxFileSyscalls.Describe(LinuxFileSyscalls.NoAccess);
        }
    }
}
