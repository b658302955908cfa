using System.Net.Sockets;
using Microsoft.Extensions.Hosting;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Web.Http;

/// <summary>
/// An HTTP server that the node can run without. A failure to listen never stops the daemon: it is reported to
/// <see cref="HttpServerProblems"/>, and <see cref="HttpServerRetryLoop"/> tries again. Thread-safe.
/// </summary>
/// <param name="name">The server's name in messages.</param>
/// <param name="setting">The setting that selects the port.</param>
/// <param name="settings">The daemon's settings.</param>
/// <param name="problems">Receives the failures.</param>
internal abstract class OptionalHttpServer(
    string name, Setting setting, LiveSettings settings, HttpServerProblems problems)
    : KestrelHostedService(name), IHostedService
{
    private readonly AsyncLock _lock = new();
    private bool _isEnabled, _isListening;

    /// <summary>The address to listen on now; null if the server is turned off.</summary>
    protected abstract IPEndPoint? ConfiguredAddress { get; }

    /// <summary>The address of the latest attempt to listen.</summary>
    protected IPEndPoint? Address { get; private set; }

    /// <summary>Whether a setting other than the address has changed in a way that needs a new server.</summary>
    protected virtual bool IsOutdated => false;

    protected LiveSettings Settings => settings;

    protected HttpServerProblems Problems => problems;

    protected override string PortSetting => setting.Name;

    Task IHostedService.StartAsync(CancellationToken cancellationToken)
    {
        _isEnabled = true;
        return UpdateAsync(cancellationToken);
    }

    Task IHostedService.StopAsync(CancellationToken cancellationToken)
    {
        _isEnabled = false;
        return UpdateAsync(cancellationToken);
    }

    /// <summary>Opens, moves or closes the port, so that it matches the settings.</summary>
    /// <param name="cancellation">Ends the wait for the requests of a server that closes.</param>
    public async Task UpdateAsync(CancellationToken cancellation)
    {
        using var held = await _lock.EnterAsync(CancellationToken.None);
        var address = _isEnabled ? ConfiguredAddress : null;
        CheckDependencies(isWanted: address is not null);
        if (_isListening)
        {
            if (Equals(address, Address) && !IsOutdated) return;
            await StopAsync(cancellation);
            _isListening = false;
            OnStopped();
        }
        await DisposeAsync();
        Address = address;
        try
        {
            if (address is not null) await StartAsync(CancellationToken.None);
            _isListening = address is not null;
            problems.Clear(setting);
        }
        catch (Exception e) when (e is DaemonSetupException or IOException)
        {
            await DisposeAsync();
            problems.Report(setting, $"{e.Message} ({address})", SuggestRemedy(e));
            OnFailed();
        }
    }

    /// <summary>Reports or clears the problems with anything that the server needs besides its port.</summary>
    protected virtual void CheckDependencies(bool isWanted)
    {
    }

    /// <summary>Called after each failed attempt to listen.</summary>
    protected virtual void OnFailed()
    {
    }

    /// <summary>Called once the server has stopped listening.</summary>
    protected abstract void OnStopped();

    private string SuggestRemedy(Exception error)
    {
        var cause = (error.InnerException as SocketException)?.SocketErrorCode;
        // Another address could expose the server to a network that the owner did not choose.
        if (cause == SocketError.AddressNotAvailable)
            return "Bring up the VPN or interface that has the address, and the port opens by itself. If " +
                "`ip address` shows that the address has changed, " +
                SettingRemedy.SuggestValue(settings.Latest, setting, $"ADDRESS:{Address!.Port}");
        var wait = cause is null ? "The port opens by itself once it is free. " : "";
        var isLive = setting.IsLive && settings.Latest.GetValue(setting).Place.Source == SettingSource.File;
        return $"{wait}To use another port, {SettingRemedy.SuggestFreePort(settings.Latest, setting)}"
            + (isLive ? "" : ", then restart the daemon");
    }
}
