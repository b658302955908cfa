using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace WeightSwarm.Node.Platform.Runtime;

internal static class HostedServiceExtensions
{
    /// <summary>Registers a hosted service that other services can also depend on, and supervises it.</summary>
    public static IServiceCollection AddHosted<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T>(
        this IServiceCollection services)
        where T : class, IHostedService => services
        .AddSingleton<T>()
        .AddHostedService(s =>
        {
            var service = s.GetRequiredService<T>();
            if (service is BackgroundLoop loop) loop.Failed += s.GetRequiredService<BackgroundFailureHandler>().Stop;
            return service;
        });
}
