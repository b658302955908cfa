using System.Text.Json;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Endpoint;

/// <summary>
/// Reads what <c>model_info</c> reports from a model's card (README.md) and config.json. They are hash-checked like any
/// other file that this node serves.
/// </summary>
public sealed class InferenceTaskMetadataReader(VerifiedFileStreamer streamer, Clock clock)
{
    // Clients wait 10 s for metadata.
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Returns a model's task and library, inferred from its files if the card is unavailable.
    /// <paramref name="mayFetch"/> allows fetching the card from peers, which downloads its whole slice.
    /// </summary>
    internal async Task<InferenceTaskMetadata> ReadAsync(
        ServedModelRevision revision, bool mayFetch, HttpContext context)
    {
        var card = ModelCard.Read(await ReadStartAsync(revision, "README.md", ModelCard.MaxBytes, mayFetch, context));
        var architecture = revision.Revision.Entries.Prepend(revision.Best)
            .Select(one => one.Entry.WeightMetadata?.Architecture ?? "").FirstOrDefault(name => name.Length > 0, "");
        return InferenceTaskMetadata.Create(card, architecture, revision.Files.ContainsKey("config.json"));
    }

    /// <summary>Parses a model's config.json; null if it is unavailable, malformed or larger than 1 MiB.</summary>
    internal async Task<JsonElement?> ReadConfigAsync(ServedModelRevision revision, bool mayFetch, HttpContext context)
    {
        var bytes = await ReadStartAsync(revision, "config.json", 1 << 20, mayFetch, context);
        try
        {
            using var json = HubJsonParser.Parse(bytes);
            return json.RootElement.ValueKind == JsonValueKind.Object ? json.RootElement.Clone() : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private async Task<byte[]> ReadStartAsync(
        ServedModelRevision revision, string path, int maxBytes, bool mayFetch, HttpContext context)
    {
        if (revision.Files.GetValueOrDefault(path) is not { File.Bytes: > 0 } file) return [];
        var range = new ByteRange(0, Math.Min(file.File.Bytes, maxBytes) - 1);
        if (!mayFetch && !streamer.IsHeld(file)) return [];
        using var timeout = new CancellationTokenSource(_timeout, clock.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, context.RequestAborted);
        using var bytes = new MemoryStream();
        var download = new DefaultHttpContext { RequestAborted = linked.Token };
        download.Response.Body = bytes;
        // It takes its turn, and counts against the limits, as the visitor who asked.
        download.Items = context.Items;
        // The rules for requests from browsers apply to this download too.
        foreach (var (name, value) in context.Request.Headers) download.Request.Headers[name] = value;
        try
        {
            await streamer.SendAsync(file, range, download);
            return bytes.ToArray();
        }
        catch (Exception e) when (e is ModelEndpointException or IOException or UnauthorizedAccessException
            || (e is OperationCanceledException && !context.RequestAborted.IsCancellationRequested))
        {
            return [];
        }
    }
}
