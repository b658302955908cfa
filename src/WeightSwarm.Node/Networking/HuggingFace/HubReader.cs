using System.Collections.Immutable;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.HuggingFace;

/// <summary>Finds out what a model on a hub is now: its commit, its licence and all of its files.</summary>
internal sealed class HubReader(HubClient client, HubChoice asked, bool hasToken)
{
    private const int MaxFiles = 200_000, MaxPages = 4_000;

    /// <summary>Asks the hub.</summary>
    /// <exception cref="ControlException">
    /// There is no such model, it is not for everybody, or the hub cannot be asked now.
    /// </exception>
    public async Task<HubModel> ReadAsync(CancellationToken cancellation)
    {
        var (info, _) = await client.JsonAsync(asked.Hub.InfoOf(asked.Model, asked.Revision), cancellation);
        using (info)
        {
            var model = HubJson.ReadModel(info.RootElement, asked, hasToken);
            return model with { Files = await FilesAsync(model.Name, model.Commit, cancellation) };
        }
    }

    private async Task<ImmutableArray<HubFile>> FilesAsync(
        string name, string commit, CancellationToken cancellation)
    {
        var files = ImmutableArray.CreateBuilder<HubFile>();
        var pages = 0;
        for (var page = asked.Hub.TreeOf(name, commit); page is not null;)
        {
            if (++pages > MaxPages)
                throw HubJson.NoHub(asked, $"its list of files has more than {MaxPages} pages");
            var (list, next) = await client.JsonAsync(page, cancellation);
            using (list) files.AddRange(HubJson.ReadFiles(list.RootElement, asked));
            if (files.Count > MaxFiles)
                throw ControlException.Usage(
                    "too-many-files", $"{name} has more than {MaxFiles} files, which is the limit");
            page = next;
        }
        return files.ToImmutable();
    }
}
