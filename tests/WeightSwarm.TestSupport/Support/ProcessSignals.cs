using System.ComponentModel;
using System.Runtime.InteropServices;

namespace WeightSwarm.Tests.Support;

/// <summary>Sends signals with the system call, because a minimal system has no <c>kill</c> program.</summary>
internal static class ProcessSignals
{
    /// <summary>Sends HUP, TERM, CONT or STOP to one process.</summary>
    /// <exception cref="Win32Exception">The process does not exist, or may not be signalled.</exception>
    public static void Send(int processId, string name)
    {
        // Other ids would address whole groups of processes.
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(processId);
        var number = name switch
        {
            "HUP" => 1,
            "TERM" => 15,
            "CONT" => 18,
            "STOP" => 19,
            _ => throw new ArgumentException($"unknown signal '{name}'", nameof(name)),
        };
        if (Kill(processId, number) != 0) throw new Win32Exception(Marshal.GetLastPInvokeError());
    }

    [DllImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static extern int Kill(int processId, int signal);
}
