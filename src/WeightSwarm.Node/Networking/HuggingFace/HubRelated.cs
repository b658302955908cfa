using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Core.Content.Metadata;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.HuggingFace;

/// <summary>Finds the other models that a model on a hub depends on, before its weights are downloaded.</summary>
internal sealed class HubRelated(HubClient client, Hub hub, Clock clock)
{
    // A user is waiting, and this information is optional.
    private static readonly TimeSpan _patience = TimeSpan.FromSeconds(20);

    /// <summary>Reads the model card and configuration files, ignoring any that cannot be fetched in time.</summary>
    public async Task<RelatedModels> ReadAsync(HubModel model, CancellationToken cancellation)
    {
        var small = model.Files.Where(file => file.Bytes <= RelatedReader.MaxBytes).Select(file => file.Path).ToList();
        var reader = new RelatedReader(model.Name, [.. model.Files.Select(file => file.Path)]);
        var place = Origin.Parse(hub.FilesOf(model.Name, model.Commit), out _);
        using var late = new CancellationTokenSource(_patience, clock.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
        try
        {
            foreach (var path in place is null ? [] : reader.Wanted.Where(small.Contains))
                await ReadAsync(reader, place!, path, either.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // Use what has been read so far.
        }
        return reader.Result(model.Card);
    }

    private async Task ReadAsync(RelatedReader reader, Origin place, string path, CancellationToken cancellation)
    {
        try
        {
            reader.Read(path, await client.BytesAsync(place.UrlOf(path), cancellation));
        }
        catch (ControlException)
        {
            // The download will report why the file is unavailable.
        }
    }
}
