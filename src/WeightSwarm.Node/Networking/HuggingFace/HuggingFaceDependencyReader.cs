using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Core.Content.Metadata;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.HuggingFace;

/// <summary>Finds the other models that a Hugging Face model depends on, before its weights are downloaded.</summary>
internal sealed class HuggingFaceDependencyReader(HuggingFaceClient client, HuggingFaceServerUrl hub, Clock clock)
{
    // A user is waiting, and this information is optional.
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(20);

    /// <summary>Reads the model card and configuration files, ignoring any that cannot be fetched in time.</summary>
    public async Task<RelatedModels> ReadAsync(HuggingFaceModel model, CancellationToken cancellation)
    {
        var small = model.Files.Where(file => file.Bytes <= RelatedModelsReader.MaxBytes).Select(file => file.Path)
            .ToList();
        var reader = new RelatedModelsReader(model.Name, [.. model.Files.Select(file => file.Path)]);
        var origin = OriginUrl.Parse(hub.GetFilesUrl(model.Name, model.Commit), out _);
        using var deadline = new CancellationTokenSource(_timeout, clock.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        foreach (var path in origin is null ? [] : reader.ConfigPaths.Where(small.Contains))
            try
            {
                reader.Read(path, await client.GetBytesAsync(origin!.GetFileUrl(path), linked.Token));
            }
            catch (CommandException)
            {
                // The download will report why the file is unavailable.
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                break;
            }
        return reader.Build(model.Card);
    }
}
