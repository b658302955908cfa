namespace WeightSwarm.IntegrationTests.Twins;

/// <summary>Repeatedly samples all replicas and checks an invariant on every sample.</summary>
internal sealed class CopyLog(IPlannerStage stage)
{
    private Func<TwinCopies, string?> _fault = copies => copies.Lies.IsEmpty
        ? null : "a node reports a replica that it does not have";
    private TwinCopies? _last;

    public int Looks { get; private set; }

    /// <summary>Lowest replica count of any slice in any sample.</summary>
    public int Fewest { get; private set; } = int.MaxValue;

    /// <summary>Highest replica count of any slice in any sample.</summary>
    public int Most { get; private set; }

    public TwinCopies Last => _last ?? throw new InvalidOperationException("no sample has been taken");

    /// <summary>Replaces the invariant and resets the statistics.</summary>
    /// <param name="fault">Describes a sample's violation, or returns null if there is none.</param>
    public void Begin(Func<TwinCopies, string?> fault) => (_fault, Looks, Fewest, Most) = (fault, 0, int.MaxValue, 0);

    /// <summary>Samples until the condition holds for a sample.</summary>
    public Task UntilAsync(string what, Func<TwinCopies, bool> condition) => stage.UntilAsync(
        what, async () => await LookAsync() is { } copies && condition(copies));

    /// <summary>Samples until an external condition holds.</summary>
    public Task UntilAsync(string what, Func<Task<bool>> condition) => stage.UntilAsync(
        what, async () => await LookAsync() is not null && await condition());

    /// <summary>Samples for the given duration.</summary>
    public Task ForAsync(long ms)
    {
        var until = stage.NowMs + ms;
        return UntilAsync("time to pass", () => Task.FromResult(stage.NowMs >= until));
    }

    /// <summary>Waits for the next consistent sample and returns it.</summary>
    public async Task<TwinCopies> NowAsync()
    {
        await UntilAsync("a consistent sample", _ => true);
        return Last;
    }

    private async Task<TwinCopies?> LookAsync()
    {
        if (await stage.CopiesAsync() is not { } copies) return null;
        (_last, Looks) = (copies, Looks + 1);
        (Fewest, Most) = (Math.Min(Fewest, copies.Fewest), Math.Max(Most, copies.Most));
        if (_fault(copies) is { } fault) Assert.Fail($"{fault}, in sample {Looks}: {copies}");
        return copies;
    }
}
