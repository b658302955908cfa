using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Core.Content.Metadata;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.HuggingFace;

/// <summary>Finds out which other models a model on a hub needs, before its weights are fetched.</summary>
internal sealed class HubRelated(HubClient client, Hub hub, Clock clock)
{
    // Whoever waits for an answer would rather go without it.
    private static readonly TimeSpan _patience = TimeSpan.FromSeconds(20);

    /// <summary>Reads the card and the settings; what cannot be had within a short time says nothing.</summary>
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
            // What was read until now counts.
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
            // The download tells why a file cannot be had.
        }
    }
}
