using System.Runtime.InteropServices;
using Microsoft.Extensions.Hosting;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Settings;

namespace WeightSwarm.Node.Hosting;

/// <summary>
/// Reads the settings again at each SIGHUP. Of a terminal that was closed the same signal comes, and ends the daemon.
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
