using System.Net.NetworkInformation;
using System.Runtime.CompilerServices;

namespace WeightSwarm.IntegrationTests.Export.RealClients;

/// <summary>
/// A test that runs other people's clients. Skipped unless they are installed and the tests run in a network namespace
/// with only loopback, where a client cannot reach its own servers.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class RealClientFactAttribute : FactAttribute
{
    public RealClientFactAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line)
    {
        if (Prefix.Length == 0)
            Skip = "needs hf, llama.cpp and Ollama, which tests/run --long installs with micromamba";
        else if (NetworkInterface.GetAllNetworkInterfaces().Any(link =>
            link.NetworkInterfaceType != NetworkInterfaceType.Loopback
            && link.OperationalStatus != OperationalStatus.Down))
            Skip = "needs a closed network namespace, which tests/run --long creates with unshare";
    }

    /// <summary>The folder whose <c>bin</c> has the clients; empty if there is none.</summary>
    public static string Prefix { get; } = Environment.GetEnvironmentVariable("CLIENTS_UNDER_TEST") ?? "";
}
