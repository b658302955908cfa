using System.Runtime.CompilerServices;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.SimulatorComparison;

/// <summary>A fact that needs network namespaces and an emulated WAN between them.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class WanFactAttribute : NamespaceFactAttribute
{
    private const string Tun = "/dev/net/tun";

    public WanFactAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line)
    {
        if (!File.Exists(Tun))
            Skip ??= $"{Tun} is missing, so packet delay and loss cannot be emulated: load the tun kernel module";
    }
}
