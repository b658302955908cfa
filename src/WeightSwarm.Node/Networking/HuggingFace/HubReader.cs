using System.Collections.Immutable;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.HuggingFace;

/// <summary>Reads a model's current commit, licence and file list from Hugging Face or a compatible server.</summary>
internal sealed class HubReader(HubClient client, HubModelReference target, bool hasToken)
{
    private const int MaxFiles = 200_000, MaxPages = 4_000;

    /// <summary>Fetches the model's description and files.</summary>
    /// <exception cref="ControlException">The model does not exist or is not public, or the hub is
    /// unreachable.</exception>
    public async Task<HubModel> ReadAsync(CancellationToken cancellation)
    {
        var (info, _) = await client.GetJsonAsync(target.Hub.GetInfoUrl(target.Model, target.Revision), cancellation);
        using (info)
        {
            var model = HubJson.ReadModel(info.RootElement, target, hasToken);
            return model with { Files = await ReadFilesAsync(model.Name, model.Commit, cancellation) };
        }
    }

    private async Task<ImmutableArray<HubFile>> ReadFilesAsync(
        string name, string commit, CancellationToken cancellation)
    {
        var files = ImmutableArray.CreateBuilder<HubFile>();
        var pages = 0;
        for (var page = target.Hub.GetTreeUrl(name, commit); page is not null;)
        {
            if (++pages > MaxPages)
                throw HubJson.NotAHubError(target, $"the file list has more than {MaxPages} pages");
            var (list, next) = await client.GetJsonAsync(page, cancellation);
            using (list) files.AddRange(HubJson.ReadFiles(list.RootElement, target));
            if (files.Count > MaxFiles)
                throw ControlException.Usage(
                    "too-many-files", $"{name} exceeds the limit of {MaxFiles} files");
            page = next;
        }
        return files.ToImmutable();
    }
}
