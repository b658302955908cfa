using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using WeightSwarm.Node;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Node;

public sealed class NodeServicesTests
{
    private static readonly DaemonOptions _options = new() { StateFolder = "/unused" };

    [Fact]
    public void Node_NeedsNoServiceOfAHigherProject()
    {
        var services = Host.CreateEmptyApplicationBuilder(new()).Services
            .AddPlatform(_options).AddNode(_options, NodeSettings.Read(DaemonConfigSources.Empty));

        Assert.Null(Record.Exception(
            () => services.BuildServiceProvider(new ServiceProviderOptions { ValidateOnBuild = true }).Dispose()));
    }

    [Fact]
    public void BackgroundServices_StartByStage_AndThenInTheOrderOfRegistration()
    {
        using var services = new ServiceCollection()
            .AddHosted<Service<int>>(StartupOrder.Swarm).AddHosted<Service<long>>(StartupOrder.Ready)
            .AddHosted<Service<uint>>(StartupOrder.Swarm).AddHosted<Service<byte>>(StartupOrder.Limits)
            .BuildServiceProvider();

        Assert.Equal(
            [typeof(byte), typeof(int), typeof(uint), typeof(long)],
            services.GetServices<IHostedService>().Select(service => service.GetType().GenericTypeArguments[0]));
    }

    private sealed class Service<T> : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
    }
}
