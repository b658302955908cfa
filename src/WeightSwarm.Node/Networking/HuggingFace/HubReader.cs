using System.Collections.Immutable;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.HuggingFace;

/// <summary>Reads a model's current commit, licence and file list from a hub.</summary>
internal sealed class HubReader(HubClient client, HubChoice asked, bool hasToken)
{
    private const int MaxFiles = 200_000, MaxPages = 4_000;

    /// <summary>Fetches the model's description and files.</summary>
    /// <exception cref="ControlException">The model does not exist or is not public, or the hub is
    /// unreachable.</exception>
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
                throw HubJson.NoHub(asked, $"the file list has more than {MaxPages} pages");
            var (list, next) = await client.JsonAsync(page, cancellation);
            using (list) files.AddRange(HubJson.ReadFiles(list.RootElement, asked));
            if (files.Count > MaxFiles)
                throw ControlException.Usage(
                    "too-many-files", $"{name} exceeds the limit of {MaxFiles} files");
            page = next;
        }
        return files.ToImmutable();
    }
}
