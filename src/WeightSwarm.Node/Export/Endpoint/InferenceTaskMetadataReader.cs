using Microsoft.AspNetCore.Http;
using WeightSwarm.Core.Content.Metadata;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Export.Endpoint;

/// <summary>
/// Reads a model's Hugging Face pipeline task, such as text generation, from its model card (README.md). The card is
/// hash-checked like any other file that this node serves.
/// </summary>
internal sealed class InferenceTaskMetadataReader(VerifiedFileStreamer streamer, ReplicaTable table, Clock clock)
{
    // Clients wait 10 s for metadata.
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Returns a model's task and library, inferred from its files if the card is unavailable.
    /// <paramref name="mayFetch"/> allows fetching the card from peers, which downloads its whole slice.
    /// </summary>
    public async Task<InferenceTaskMetadata> ReadAsync(ServedModelRevision revision, bool mayFetch, HttpContext context)
    {
        var card = revision.Files.GetValueOrDefault("README.md") is { File.Bytes: > 0 } file
            ? await ReadCardAsync(file, mayFetch, context) : null;
        var architecture = revision.Revision.Entries.Select(entry => entry.WeightMetadata?.Architecture ?? "")
            .FirstOrDefault(name => name.Length > 0, "");
        return InferenceTaskMetadata.Create(card, architecture, revision.Files.ContainsKey("config.json"));
    }

    private async Task<ModelCard?> ReadCardAsync(ServedModelFile file, bool mayFetch, HttpContext context)
    {
        var range = new ByteRange(0, Math.Min(file.File.Bytes, ModelCard.MaxBytes) - 1);
        if (!mayFetch && !(IsHeld(file, range.First) && IsHeld(file, range.Last))) return null;
        using var timeout = new CancellationTokenSource(_timeout, clock.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, context.RequestAborted);
        using var bytes = new MemoryStream();
        var download = new DefaultHttpContext { RequestAborted = linked.Token };
        download.Response.Body = bytes;
        // The rules for requests from browsers apply to this download too.
        foreach (var (name, value) in context.Request.Headers) download.Request.Headers[name] = value;
        try
        {
            await streamer.SendAsync(file, range, download);
            return ModelCard.Read(bytes.ToArray());
        }
        catch (Exception e) when (e is ModelEndpointException or IOException or UnauthorizedAccessException
            || e is OperationCanceledException && !context.RequestAborted.IsCancellationRequested)
        {
            return null;
        }
    }

    private bool IsHeld(ServedModelFile file, long offset) => table.GetSliceState(
        file.Content.Entry.ModelId, file.Content.Entry.GetSliceIndex(file.GetPieceAt(offset))).Held;
}
