using System.Net.Sockets;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.State.Settings;

/// <summary>Suggests how to change a setting where its value is set. No suggestion needs a daemon.</summary>
public static class SettingRemedy
{
    // Each port keeps its last two digits, so that two suggestions never name the same port.
    private const int PortStep = 100, MaxPortCandidates = 20;

    /// <summary>Returns the step that gives a setting another value, as an imperative clause.</summary>
    public static string SuggestValue(NodeSettings settings, Setting setting, string value)
    {
        var where = ServiceSandbox.IsService ? " in /etc/default/weightswarm" : "";
        var file = settings.Input.IsExplicit ? $" --config {ShellQuoting.Quote(settings.Input.File)}" : "";
        return settings.GetValue(setting).Place.Source switch
        {
            SettingSource.Flag => $"change the daemon's option to {setting.Flag} {value}{where}",
            SettingSource.Environment => $"change the daemon's variable to {setting.Variable}={value}{where}",
            _ => $"run `{Setting.ConfigCommand} set {setting.Name} {ShellQuoting.Quote(value)}{file}`",
        };
    }

    /// <summary>Returns the step that selects a free port, as an imperative clause. An address is kept.</summary>
    public static string SuggestFreePort(NodeSettings settings, Setting setting)
    {
        var current = settings.GetAll<object>(setting).FirstOrDefault();
        var usual = GetPort(setting.Kind.Read(setting.Default.Length > 0 ? setting.Default : setting.Example));
        var port = Enumerable.Range(0, MaxPortCandidates).Select(step => usual + step * PortStep)
            .FirstOrDefault(candidate => candidate != GetPort(current) && IsFree(candidate), usual);
        var value = current is IPEndPoint endPoint
            ? $"{new IPEndPoint(endPoint.Address, port)}" : port.ToString(CultureInfo.InvariantCulture);
        return SuggestValue(settings, setting, value);
    }

    private static int GetPort(object? value) => value switch
    {
        IPEndPoint endPoint => endPoint.Port,
        int port => port,
        _ => 0,
    };

    private static bool IsFree(int port)
    {
        try
        {
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(IPAddress.Any, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
