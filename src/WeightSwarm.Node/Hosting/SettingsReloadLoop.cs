using System.Runtime.InteropServices;
using Microsoft.Extensions.Hosting;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Hosting;

/// <summary>Reloads the settings on SIGHUP, or stops the daemon if the signal is from a closed terminal.</summary>
internal sealed class SettingsReloadLoop(
    LiveSettings settings, IHostApplicationLifetime lifetime)
    : BackgroundLoop
{
    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        settings.LogConfigFile();
        using var requested = new SemaphoreSlim(0);
        var hadTerminal = Posix.HasTerminal();
        using var signal = PosixSignalRegistration.Create(PosixSignal.SIGHUP, context =>
        {
            context.Cancel = true;
            if (hadTerminal && !Posix.HasTerminal()) lifetime.StopApplication();
            else requested.Release();
        });
        while (true)
        {
            await requested.WaitAsync(stopping);
            // Restarting the loop would leave SIGHUP unhandled for a while, and that signal then ends the process.
            await TryRunAsync(Name, () => Task.Run(settings.Reload, stopping), stopping);
        }
    }
}
