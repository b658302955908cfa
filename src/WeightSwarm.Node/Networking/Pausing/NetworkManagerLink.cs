using System.ComponentModel;
using System.Diagnostics;

namespace WeightSwarm.Node.Networking.Pausing;

/// <summary>Asks NetworkManager, by systemd's own client of D-Bus. Where there is none, no link is metered.</summary>
internal sealed class NetworkManagerLink : IMeteredLink
{
    private const string RunFolder = "/run/NetworkManager", Name = "org.freedesktop.NetworkManager";
    private static readonly TimeSpan _patience = TimeSpan.FromSeconds(10);

    /// <inheritdoc/>
    public async Task<bool> IsMeteredAsync()
    {
        if (!Directory.Exists(RunFolder)) return false;
        var start = new ProcessStartInfo("busctl")
        {
            ArgumentList =
            {
                "--system", "--auto-start=no", "get-property", Name, "/org/freedesktop/NetworkManager", Name, "Metered",
            },
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        try
        {
            using var process = Process.Start(start)!;
            using var late = new CancellationTokenSource(_patience);
            try
            {
                return IsMetered(await process.StandardOutput.ReadToEndAsync(late.Token));
            }
            catch (OperationCanceledException)
            {
                process.Kill();
                return false;
            }
        }
        catch (Win32Exception)
        {
            // Without that client nobody can be asked.
            return false;
        }
    }

    /// <summary>Reads the answer: "u 1" is yes, "u 3" a guess that it is, as with a phone's hotspot.</summary>
    public static bool IsMetered(string answer) => answer.Trim() is "u 1" or "u 3";
}
