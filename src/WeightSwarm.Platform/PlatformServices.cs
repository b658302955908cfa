using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Platform;

/// <summary>The one place that registers the services of this project.</summary>
public static class PlatformServices
{
    /// <summary>Registers the options, the clock and the supervision of background services.</summary>
    public static IServiceCollection AddPlatform(this IServiceCollection services, DaemonOptions options) => services
        .AddSingleton(options)
        .AddSingleton<TimeProvider, SleepAwareTimeProvider>()
        .AddSingleton<Clock>()
        .AddSingleton<BackgroundFailureHandler>()
        .AddSingleton<StartupProgress>()
        .AddSingleton<HttpServerPorts>();
}
