using WeightSwarm.Node.State.Durability;

namespace WeightSwarm.Tests.Node.State.Durability;

public sealed class ReplicaLossMarkovChainTests
{
    private const double Year = 365;

    [Theory]
    [InlineData(1, 180, 365)]
    [InlineData(1, 180, 0)]
    [InlineData(1, 3650, 1e-6)]
    [InlineData(2, 180, 30)]
    [InlineData(5, 180, 365)]
    [InlineData(5, 1, 365)]
    [InlineData(64, 1000, 365)]
    public void ComputeLossWithin_WithoutRepair_IsProbabilityThatAllCopiesDie(int copies, double lifetime, double days)
    {
        var chain = new ReplicaLossMarkovChain(lifetime, _ => double.PositiveInfinity, copies);
        var closed = Math.Pow(-Expm1(-days / lifetime), copies);
        AssertNear(closed, chain.ComputeLossWithin(copies, days), 1e-9);
    }

    /// <summary>Two copies and one repair, solved by hand: x'' + (a + b + c) x' + a c x = 0.</summary>
    [Fact]
    public void ComputeLossWithin_TwoCopiesWithRepair_MatchesClosedForm()
    {
        const double lifetime = 20, repair = 5;
        double a = 2 / lifetime, c = 1 / lifetime, b = 1 / repair, s = a + b + c;
        var root = Math.Sqrt((s * s) - (4 * a * c));
        double fast = (s + root) / 2, slow = (s - root) / 2;
        double Survival(double t) => ((fast * Math.Exp(-slow * t)) - (slow * Math.Exp(-fast * t))) / (fast - slow);
        var chain = new ReplicaLossMarkovChain(lifetime, _ => repair, 2);
        foreach (var days in new[] { 1.0, 10, 100, 365 })
            AssertNear(1 - Survival(days), chain.ComputeLossWithin(2, days), 1e-9);
    }

    /// <summary>Slices lost per million per year, with a flat 3-day repair time and with repair by urgency.</summary>
    [Theory]
    [InlineData(90, 3, 23_600, 368)]
    [InlineData(180, 3, 3_160, 46)]
    [InlineData(365, 3, 392, 5.6)]
    [InlineData(730, 3, 50, 0.7)]
    [InlineData(90, 4, 3_030, 44)]
    [InlineData(180, 4, 207, 2.9)]
    [InlineData(365, 4, 12.8, 0.18)]
    [InlineData(730, 4, 0.8, 0.011)]
    [InlineData(90, 5, 487, 4.7)]
    [InlineData(180, 5, 17, 0.16)]
    [InlineData(365, 5, 0.52, 0.005)]
    [InlineData(90, 6, 94, 0.30)]
    [InlineData(180, 6, 1.7, 0.005)]
    public void ComputeLossWithin_OneYear_MatchesReferenceTable(double lifetime, int copies, double flat, double urgent)
    {
        var flatChain = new ReplicaLossMarkovChain(lifetime, _ => 3, copies);
        var urgentChain = new ReplicaLossMarkovChain(lifetime, k => RepairDays(copies, k), copies);
        AssertNear(flat, 1e6 * flatChain.ComputeLossWithin(copies, Year), 0.2);
        AssertNear(urgent, 1e6 * urgentChain.ComputeLossWithin(copies, Year), 0.2);
    }

    /// <summary>
    /// The reference gives only the order of magnitude for these, so the result is rounded to a power of ten.
    /// </summary>
    [Theory]
    [InlineData(730, 5, 1e-4)]
    [InlineData(365, 6, 1e-4)]
    [InlineData(730, 6, 1e-6)]
    public void ComputeLossWithin_OneYear_MatchesReferenceOrderOfMagnitude(double lifetime, int copies, double urgent)
    {
        var chain = new ReplicaLossMarkovChain(lifetime, k => RepairDays(copies, k), copies);
        var found = Math.Log10(1e6 * chain.ComputeLossWithin(copies, Year));
        Assert.Equal(Math.Log10(urgent), Math.Round(found), 1e-9);
    }

    /// <summary>Returns the repair time in days, which is shorter when fewer copies remain.</summary>
    private static double RepairDays(int target, int copies) =>
        copies >= target ? double.PositiveInfinity
        : copies == 1 ? 0.25
        : copies == 2 ? 0.5
        : 2 * copies <= target ? 1
        : copies == target - 1 ? 3
        : 2;

    /// <summary>
    /// A Monte Carlo simulation, independent of the chain, that samples each copy's lifetime and each repair time.
    /// </summary>
    [Theory]
    [InlineData(1, 3, 30, 3)]
    [InlineData(2, 3, 20, 2)]
    [InlineData(3, 5, 10, 5)]
    [InlineData(4, 4, 60, 1)]
    public void ComputeLossWithin_MatchesMonteCarloSimulation(int seed, int target, double lifetime, int start)
    {
        const int trials = 40_000;
        const double days = 90;
        var random = new Random(seed);
        var lost = Enumerable.Range(0, trials).Count(_ => IsLost(random, target, lifetime, start, days));
        var chain = new ReplicaLossMarkovChain(lifetime, k => ReplicaRepairTimes.GetMeanDays(target, k), target);
        var expected = chain.ComputeLossWithin(start, days);
        var deviation = Math.Sqrt(expected * (1 - expected) / trials);
        Assert.True(Math.Abs(((double)lost / trials) - expected) <= 4 * deviation,
            $"seed {seed}: {lost} of {trials} were lost; the chain gives {expected:0.00000}, sigma " +
            $"{deviation:0.00000}");
    }

    private static bool IsLost(Random random, int target, double lifetime, int start, double days)
    {
        var now = 0.0;
        var ends = Enumerable.Range(0, start).Select(_ => SampleExponential(random, lifetime)).ToList();
        while (true)
        {
            var repaired = ends.Count < target
                ? now + SampleExponential(random, ReplicaRepairTimes.GetMeanDays(target, ends.Count))
                : double.PositiveInfinity;
            var (first, at) = ends.Select((end, i) => (end, i)).Min();
            now = Math.Min(first, repaired);
            if (now > days) return false;
            // A repair interrupted by a loss restarts, since the exponential distribution is memoryless.
            if (first <= repaired) ends.RemoveAt(at);
            else ends.Add(now + SampleExponential(random, lifetime));
            if (ends.Count == 0) return true;
        }
    }

    private static double SampleExponential(Random random, double mean) => -mean * Math.Log(1 - random.NextDouble());

    /// <summary>Computes e^x - 1 accurately for small x.</summary>
    private static double Expm1(double x) => Math.Abs(x) < 1e-5 ? x + (x * x / 2) + (x * x * x / 6) : Math.Exp(x) - 1;

    private static void AssertNear(double expected, double actual, double tolerance) => Assert.True(
        Math.Abs(actual - expected) <= tolerance * Math.Abs(expected), $"{actual:R} is not near {expected:R}");
}
