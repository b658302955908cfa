using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace WeightSwarm.Tests.Support;

/// <summary>Lets the test process listen or connect on a machine of <see cref="NetworkNamespaces"/>.</summary>
internal static class NamespaceSocket
{
    private const int NetworkNamespace = 0x40000000; // CLONE_NEWNET

    /// <summary>Creates a TCP socket in a namespace of <c>ip netns</c>, or in this process's own for null.</summary>
    public static Socket Create(string? name)
    {
        if (name is null) return new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        using var file = File.OpenHandle($"/run/netns/{name}");
        Socket? socket = null;
        // The thread stays in the namespace, so it cannot come from the pool.
        var thread = new Thread(() =>
        {
            if (EnterNamespace((int)file.DangerousGetHandle(), NetworkNamespace) == 0) socket = Create(null);
        });
        thread.Start();
        thread.Join();
        return socket ?? throw new IOException($"cannot enter the network namespace {name}");
    }

    [DllImport("libc", EntryPoint = "setns")]
    private static extern int EnterNamespace(int descriptor, int type);
}
