using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.Node.Custody;
using WeightSwarm.Node.Runtime;
using WeightSwarm.Node.Troubles;

namespace WeightSwarm.Node.Recovery;

internal static class RecoveryServices
{
    /// <summary>Registers the services that write and import recovery metadata. Must follow custody.</summary>
    public static IServiceCollection AddRecovery(this IServiceCollection services) => services
        .AddSingleton<MetadataWriter>()
        .AddSingleton<MetadataImporter>()
        .AddSingleton<DiskTakeOver>()
        .AddHosted<ImportLoop>()
        .AddHosted<MetadataLoop>()
        .AddSingleton<IModelFolderObserver>(s => s.GetRequiredService<MetadataLoop>())
        .AddSingleton<ITroubleSource>(s => s.GetRequiredService<MetadataLoop>());
}
