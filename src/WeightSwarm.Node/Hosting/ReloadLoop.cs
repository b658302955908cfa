using System.Runtime.InteropServices;
using Microsoft.Extensions.Hosting;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Settings;

namespace WeightSwarm.Node.Hosting;

/// <summary>
/// Reloads the settings on SIGHUP. If the signal comes from a closed terminal, stops the daemon instead.
/// </summary>
internal sealed class ReloadLoop(LiveSettings settings, IHostApplicationLifetime lifetime, HostFailure failure)
    : BackgroundLoop(failure)
{
    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        settings.TellFile();
        using var asked = new SemaphoreSlim(0);
        var hadTerminal = Posix.HasTerminal();
        using var signal = PosixSignalRegistration.Create(PosixSignal.SIGHUP, context =>
        {
            context.Cancel = true;
            if (hadTerminal && !Posix.HasTerminal()) lifetime.StopApplication();
            else asked.Release();
        });
        while (true)
        {
            await asked.WaitAsync(stopping);
            settings.ReadAgain();
        }
    }
}
