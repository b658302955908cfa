namespace WeightSwarm.IntegrationTests.SimulatorComparison;

/// <summary>Repeatedly samples all replicas and checks an invariant on every sample.</summary>
internal sealed class ReplicaSampler(IPlannerTestbed testbed)
{
    private Func<ReplicaSnapshot, string?> _findViolation = copies => copies.FalseReports.IsEmpty
        ? null : "a node reports a replica that it does not have";
    private ReplicaSnapshot? _last;

    public int SampleCount { get; private set; }

    /// <summary>Lowest replica count of any slice in any sample.</summary>
    public int MinCopies { get; private set; } = int.MaxValue;

    /// <summary>Highest replica count of any slice in any sample.</summary>
    public int MaxCopies { get; private set; }

    public ReplicaSnapshot Last => _last ?? throw new InvalidOperationException("no sample has been taken");

    /// <summary>Replaces the invariant and resets the statistics.</summary>
    /// <param name="fault">Describes a sample's violation, or returns null if there is none.</param>
    public void SetInvariant(Func<ReplicaSnapshot, string?> fault) =>
        (_findViolation, SampleCount, MinCopies, MaxCopies) = (fault, 0, int.MaxValue, 0);

    /// <summary>Samples until the condition holds for a sample.</summary>
    public Task UntilAsync(string what, Func<ReplicaSnapshot, bool> condition) => testbed.UntilAsync(
        what, async () => await TrySampleAsync() is { } copies && condition(copies));

    /// <summary>Samples until an external condition holds.</summary>
    public Task UntilAsync(string what, Func<Task<bool>> condition) => testbed.UntilAsync(
        what, async () => await TrySampleAsync() is not null && await condition());

    /// <summary>Samples for the given duration.</summary>
    public Task SampleForAsync(long ms)
    {
        var until = testbed.NowMs + ms;
        return UntilAsync("time to pass", () => Task.FromResult(testbed.NowMs >= until));
    }

    /// <summary>Waits for the next consistent sample and returns it.</summary>
    public async Task<ReplicaSnapshot> SampleAsync()
    {
        await UntilAsync("a consistent sample", _ => true);
        return Last;
    }

    private async Task<ReplicaSnapshot?> TrySampleAsync()
    {
        if (await testbed.GetCopiesAsync() is not { } copies) return null;
        (_last, SampleCount) = (copies, SampleCount + 1);
        (MinCopies, MaxCopies) = (Math.Min(MinCopies, copies.MinCopies), Math.Max(MaxCopies, copies.MaxCopies));
        if (_findViolation(copies) is { } fault) Assert.Fail($"{fault}, in sample {SampleCount}: {copies}");
        return copies;
    }
}
