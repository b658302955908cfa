using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Lifecycle.Recovery;

internal static class RecoveryServices
{
    /// <summary>
    /// Registers the services that write and import recovery metadata. Call after registering the replica services.
    /// </summary>
    public static IServiceCollection AddRecovery(this IServiceCollection services) => services
        .AddSingleton<MetadataWriter>()
        .AddSingleton<MetadataImporter>()
        .AddSingleton<DiskTakeOver>()
        .AddHosted<ImportLoop>()
        .AddHosted<MetadataLoop>()
        .AddSingleton<IModelFolderObserver>(s => s.GetRequiredService<MetadataLoop>())
        .AddSingleton<IDiagnosticSource>(s => s.GetRequiredService<MetadataLoop>());
}
