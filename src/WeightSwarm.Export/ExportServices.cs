using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.Export.Endpoint;
using WeightSwarm.Export.Gateway;
using WeightSwarm.Export.Restore;

namespace WeightSwarm.Export;

/// <summary>The one place that registers the services of this project.</summary>
public static class ExportServices
{
    /// <summary>Registers <c>restore</c>, the Hugging Face and Ollama endpoints and the public gateway.</summary>
    public static IServiceCollection AddExport(this IServiceCollection services) => services
        .AddSingleton<ServedModelLibrary>()
        .AddSingleton<VerifiedFileStreamer>()
        .AddSingleton<IModelFileSource, ModelReaderFileSource>()
        .AddSingleton<ModelFileRequestHandler>()
        .AddSingleton<InferenceTaskMetadataReader>()
        .AddSingleton<HubFallbackProxy>()
        .AddSingleton<OllamaRegistryHandler>()
        .AddSingleton<HubApiEndpoint>()
        .AddSingleton<GatewayPolicy>()
        .AddSingleton<VisitorLimiter>()
        .AddSingleton<GatewayPieceBuffer>()
        .AddSingleton<GatewayFileSource>()
        .AddSingleton<GatewayEndpoint>()
        .AddSingleton<RestoreMetadataSource>()
        .AddSingleton<IncompleteRestoreExplainer>()
        .AddSingleton<RestorePieceFetcher>()
        .AddSingleton<ModelRestorer>()
        .AddSingleton<CommitReadTest>()
        .AddSingleton<TestRestoreService>();
}
