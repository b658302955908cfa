using System.ComponentModel;
using System.Diagnostics;

namespace WeightSwarm.Node.Networking.Pausing;

/// <summary>Queries NetworkManager through busctl. Without NetworkManager, no connection counts as metered.</summary>
internal sealed class NetworkManagerMeteredDetector : IMeteredConnectionDetector
{
    private const string RunFolder = "/run/NetworkManager", Name = "org.freedesktop.NetworkManager";
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(10);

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
            InheritedHandles = [], // libtorrent does not mark its descriptors close-on-exec.
        };
        using var deadline = new CancellationTokenSource(_timeout);
        try
        {
            return IsMetered((await Process.RunAndCaptureTextAsync(start, deadline.Token)).StandardOutput);
        }
        catch (Exception e) when (e is Win32Exception or OperationCanceledException)
        {
            // busctl is not installed, or did not answer.
            return false;
        }
    }

    /// <summary>Parses busctl's output: "u 1" is metered, and "u 3" probably metered (e.g. a phone hotspot).</summary>
    public static bool IsMetered(string output) => output.Trim() is "u 1" or "u 3";
}
