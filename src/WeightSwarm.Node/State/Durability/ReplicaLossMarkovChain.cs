#if SIMULATION // The simulator checks this against its own counts.
namespace WeightSwarm.Simulation.Durability;
#else
namespace WeightSwarm.Node.State.Durability;
#endif

/// <summary>
/// A Markov chain for the replica count of model slices that are stored together. Each replica is lost at rate 1 /
/// lifetime, replicas are repaired one at a time, and zero replicas is absorbing. Solved by uniformisation (Jensen
/// 1953), which only adds and multiplies non-negative numbers, so a probability of 10^-15 is as accurate as one of 1/2.
/// </summary>
/// <param name="lifetimeDays">Mean replica lifetime in days; greater than 0.</param>
/// <param name="repairDays">Mean days to add a replica, given the current count; infinity for never.</param>
/// <param name="maxCopies">Maximum replica count, at least 1. No replicas are added beyond it.</param>
internal sealed class ReplicaLossMarkovChain(double lifetimeDays, Func<int, double> repairDays, int maxCopies)
{
    /// <summary>
    /// Returns the probability of losing every replica within <paramref name="days"/> (0 or more), starting with
    /// <paramref name="copies"/> replicas (0 to the chain's maximum).
    /// </summary>
    public double ComputeLossWithin(int copies, double days) => ComputeLossWithin(days)[copies];

    /// <summary>
    /// Returns, for each initial replica count, the probability of losing all replicas in the period.
    /// </summary>
    public double[] ComputeLossWithin(double days)
    {
        var (loss, repair) = ComputeRates();
        var maxRate = Enumerable.Range(0, maxCopies + 1).Max(k => loss[k] + repair[k]);
        var steps = maxRate * days;
        // The loss probability after n jumps from each state, weighted by the probability of n jumps.
        double[] absorbed = [1, .. new double[maxCopies]], next = new double[maxCopies + 1],
            sum = new double[maxCopies + 1];
        var logWeight = -steps;
        var last = (int)Math.Ceiling(steps + (12 * Math.Sqrt(steps)) + 60);
        for (var n = 0; ; n++)
        {
            var weight = Math.Exp(logWeight);
            for (var k = 0; k <= maxCopies; k++) sum[k] += weight * absorbed[k];
            // Loss is certain from state 0, so sum[0] is the total weight. Normalise by it.
            if (n == last) return [.. sum.Select(probability => probability / sum[0])];
            Jump(absorbed, next, loss, repair, maxRate);
            (absorbed, next) = (next, absorbed);
            logWeight += Math.Log(steps) - Math.Log(n + 1);
        }
    }

    private (double[] Loss, double[] Repair) ComputeRates()
    {
        var loss = Enumerable.Range(0, maxCopies + 1).Select(k => k / lifetimeDays).ToArray();
        var repair = Enumerable.Range(0, maxCopies + 1).Select(k => k is 0 || k == maxCopies ? 0 : 1 / repairDays(k))
            .ToArray();
        return (loss, repair);
    }

    private static void Jump(double[] from, double[] to, double[] loss, double[] repair, double maxRate)
    {
        to[0] = 1;
        for (var k = 1; k < from.Length; k++)
        {
            var up = repair[k] > 0 ? repair[k] * from[k + 1] : 0;
            var stays = Math.Max(0, maxRate - loss[k] - repair[k]);
            to[k] = ((loss[k] * from[k - 1]) + up + (stays * from[k])) / maxRate;
        }
    }
}
