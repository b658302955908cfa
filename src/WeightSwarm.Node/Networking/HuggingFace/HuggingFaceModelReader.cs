using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.HuggingFace;

/// <summary>Reads a model's current commit, licence and file list from Hugging Face or a compatible server.</summary>
internal sealed class HuggingFaceModelReader(HuggingFaceClient client, HuggingFaceModelReference target, bool hasToken)
{
    private const int MaxFiles = 200_000, MaxPages = 4_000;

    /// <summary>Fetches the model's description and files.</summary>
    /// <exception cref="ControlException">The model does not exist or is not public, or the hub is
    /// unreachable.</exception>
    public async Task<HuggingFaceModel> ReadAsync(CancellationToken cancellation)
    {
        var (info, _) = await client.GetJsonAsync(target.Hub.GetInfoUrl(target.Model, target.Revision), cancellation);
        using (info)
        {
            var model = HuggingFaceJsonParser.ReadModel(info.RootElement, target, hasToken);
            return model with { Files = await ReadFilesAsync(model.Name, model.Commit, cancellation) };
        }
    }

    private async Task<ImmutableArray<HuggingFaceFile>> ReadFilesAsync(
        string name, string commit, CancellationToken cancellation)
    {
        var files = ImmutableArray.CreateBuilder<HuggingFaceFile>();
        var pages = 0;
        for (var page = target.Hub.GetTreeUrl(name, commit); page is not null;)
        {
            if (++pages > MaxPages)
                throw HuggingFaceJsonParser.NotAHubError(target, $"the file list has more than {MaxPages} pages");
            var (list, next) = await client.GetJsonAsync(page, cancellation);
            using (list) files.AddRange(HuggingFaceJsonParser.ReadFiles(list.RootElement, target));
            if (files.Count > MaxFiles)
                throw ControlException.Usage(
                    "too-many-files", $"{name} exceeds the limit of {MaxFiles} files");
            page = next;
        }
        return files.ToImmutable();
    }
}
