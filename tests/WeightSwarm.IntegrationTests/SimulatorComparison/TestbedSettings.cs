using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.IntegrationTests.SimulatorComparison;

/// <summary>Settings shared by the real and simulated testbeds.</summary>
internal static class TestbedSettings
{
    public const int Copies = 3, Slices = 4, FloodBytesPerSecond = 1_000_000;
    public const long SliceBytes = 1 << 20, DonatedBytes = 64 << 20;

    /// <summary>One-way latency in ms. Jitter adds up to a quarter of it.</summary>
    public static int GetLatencyMs(int a, int b)
    {
        var (low, high) = a < b ? (a, b) : (b, a);
        return 20 + (int)(SplitMix64.Mix((ulong)(low * 100 + high)) % 41);
    }

    public static ReplicationPolicy Policy { get; } = new(
        Copies, TimingProfile.Drill, FailureDomainRule.Node, SliceBytes);
}

/// <summary>Link quality on a testbed.</summary>
/// <param name="LostPerThousand">Packet loss, per thousand.</param>
/// <param name="StreamBytesPerSecond">Throughput of one TCP stream: 1.22 segments of 1,448 bytes per round trip,
/// divided by the square root of the loss rate (Mathis et al., 1997). The simulator gives this rate to each end of a
/// transfer.</param>
internal sealed record LinkQuality(int LostPerThousand, long StreamBytesPerSecond)
{
    /// <summary>For testing gossip under poor conditions.</summary>
    public static LinkQuality Bad { get; } = new(10, 220_000);

    /// <summary>For replication scenarios, which would only be slowed down by bad links.</summary>
    public static LinkQuality Fair { get; } = new(1, 700_000);
}
