namespace WeightSwarm.Platform.Runtime;

/// <summary>Makes a daemon predictable on a busy test machine. Only tests set these variables.</summary>
public sealed record TestOptions
{
    /// <summary>Set to 1 for <see cref="HasLongStallTimeouts"/>.</summary>
    internal const string LongStallTimeoutsVariable = "WEIGHTSWARM_TEST_LONG_TIMEOUTS";

    /// <summary>Set to 1 for a <see cref="ToleratedDelayMs"/> of 20 seconds.</summary>
    internal const string LongPeerTimeoutsVariable = "WEIGHTSWARM_TEST_LONG_PEER_TIMEOUTS";

    /// <summary>Holds <see cref="Seed"/> as 64 hexadecimal digits.</summary>
    internal const string SeedVariable = "WEIGHTSWARM_TEST_SEED";

    /// <summary>Shorter than a drill network's leases, which would expire first.</summary>
    internal const long LongDelayMs = 20_000;

    private const int SeedDigits = 64;

    /// <summary>Whether transfers in a drill network may stall for longer.</summary>
    public bool HasLongStallTimeouts { get; init; }

    /// <summary>
    /// How long this daemon or a connected peer may be held up before that counts as overload, as an absence or as a
    /// missed audit. With 0, only the network's timers apply.
    /// </summary>
    public long ToleratedDelayMs { get; init; }

    /// <summary>32 bytes from which new keys and the core's random choices derive; empty outside tests.</summary>
    public ReadOnlyMemory<byte> Seed { get; init; }

    /// <summary>Reads the options from environment variables.</summary>
    /// <exception cref="DaemonSetupException">The seed is malformed.</exception>
    internal static TestOptions Read(Func<string, string?> environment)
    {
        // Keys that derive from a short seed could be guessed.
        var seed = environment(SeedVariable) ?? "";
        if (seed.Length is not (0 or SeedDigits) || !seed.All(char.IsAsciiHexDigit))
            throw new DaemonSetupException(
                $"{SeedVariable} is only for tests, and must have 64 hexadecimal digits: run `unset {SeedVariable}`");
        return new TestOptions
        {
            HasLongStallTimeouts = environment(LongStallTimeoutsVariable) == "1",
            ToleratedDelayMs = environment(LongPeerTimeoutsVariable) == "1" ? LongDelayMs : 0,
            Seed = Convert.FromHexString(seed),
        };
    }
}
