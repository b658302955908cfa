using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace WeightSwarm.Platform.Runtime;

/// <summary>Helpers for each project's registration method.</summary>
public static class HostedServiceExtensions
{
    /// <summary>Registers a hosted service that other services can also depend on, and supervises it.</summary>
    public static IServiceCollection AddHosted<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T>(
        this IServiceCollection services, StartupOrder stage)
        where T : class, IHostedService
    {
        services.TryAddSingleton<T>();
        // The host starts its services in the order of this list.
        var position = services.TakeWhile(other => other is not StagedService staged || staged.Stage <= stage).Count();
        services.Insert(position, new StagedService(stage, Resolve));
        return services;

        static T Resolve(IServiceProvider provider)
        {
            var service = provider.GetRequiredService<T>();
            if (service is not BackgroundLoop loop) return service;
            loop.Failures = provider.GetRequiredService<BackgroundFailureHandler>();
            loop.Failed += loop.Failures.Stop;
            return service;
        }
    }

    /// <summary>Registers a singleton, and also as each of the given interfaces that it implements.</summary>
    public static IServiceCollection AddWithRoles<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T>(
        this IServiceCollection services, params Type[] roles)
        where T : class
    {
        foreach (var role in roles.Where(role => role.IsAssignableFrom(typeof(T))))
            services.AddSingleton(role, provider => provider.GetRequiredService<T>());
        return services.AddSingleton<T>();
    }

    private sealed class StagedService(StartupOrder stage, Func<IServiceProvider, object> resolve)
        : ServiceDescriptor(typeof(IHostedService), resolve, ServiceLifetime.Singleton)
    {
        public StartupOrder Stage => stage;
    }
}
