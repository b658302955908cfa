namespace WeightSwarm.Benchmarks.Dht;

/// <summary>The holder in one home. <c>IsStock</c> selects a stock libtorrent instead of the daemon.</summary>
internal sealed record HolderPlan(
    string Name, bool IsLarge, bool IsStock = false, bool HasIPv6 = false, bool IsUnlimited = false)
{
    private static readonly HolderPlan[] _all =
    [
        new("small", IsLarge: false),
        new("large", IsLarge: true),
        new("dual", IsLarge: true, HasIPv6: true),
        new("unlimited", IsLarge: true, IsUnlimited: true),
        new("stock-small", IsLarge: false, IsStock: true),
        new("stock-large", IsLarge: true, IsStock: true),
    ];

    /// <summary>Applies <c>--only</c> and <c>--skip</c>.</summary>
    public static List<HolderPlan> Select(BenchOptions options)
    {
        var names = string.Join(',', _all.Select(plan => plan.Name));
        List<HolderPlan> plans = [.. Parse("only", names).Except(Parse("skip", ""))];
        return plans.Count > 0 ? plans : throw new BenchUsageException("--only and --skip leave no holder");

        IEnumerable<HolderPlan> Parse(string option, string defaultValue) =>
            options.GetText(option, defaultValue).Split(',', StringSplitOptions.RemoveEmptyEntries).Select(
                name => Array.Find(_all, plan => plan.Name == name)
                    ?? throw new BenchUsageException($"--{option} takes {names}, not '{name}'"));
    }
}
