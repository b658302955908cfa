using Microsoft.AspNetCore.Http;
using WeightSwarm.Export.Endpoint;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Streaming;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Gateway;

/// <summary>Opens files for the gateway's visitors. Thread-safe.</summary>
public sealed class GatewayFileSource(
    GatewayPolicy policy, GatewayPieceBuffer buffer, HolderPieceFetcher fetcher, Clock clock) : IModelFileSource
{
    /// <inheritdoc/>
    public async Task<IVerifiedFileReader> OpenAsync(ServedModelFile file, ByteRange range, HttpContext context)
    {
        if (file.Attached is not { } attached)
            return new GatewayFileReader(file, range, Visitor.From(context), policy, buffer, fetcher, clock);
        await policy.GetModelAsync(file.Content.Entry.ModelId, context.RequestAborted);
        return attached.Open();
    }
}
