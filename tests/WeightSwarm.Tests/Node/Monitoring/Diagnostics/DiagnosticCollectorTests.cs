using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Node.Storage.Scrub;

namespace WeightSwarm.Tests.Node.Monitoring.Diagnostics;

public sealed class DiagnosticCollectorTests
{
    private readonly AutoAdvancingTimeProvider _time = new(1_800_000_000_000);
    private readonly FakeSource _source = new();
    private readonly DiagnosticCollector _list;

    public DiagnosticCollectorTests() =>
        _list = new DiagnosticCollector([_source], new SwarmHandle(), new Clock(_time));

    [Fact]
    public void Check_KeepsStartTime_UntilResolved()
    {
        var startedMs = _time.UnixMs;
        _source.Current = [CreateDiagnostic("/a")];
        Assert.Equal(startedMs, Assert.Single(_list.Check(null)).SinceMs);
        _time.Advance(3_600_000);
        _source.Current = [CreateDiagnostic("/a") with { Text = "In other words" }, CreateDiagnostic("/b")];
        var later = _time.UnixMs;
        Assert.Equal([("/a", startedMs), ("/b", later)], _list.Check(null).Select(t => (t.About, t.SinceMs)));

        _source.Current = [];
        Assert.Empty(_list.Check(null));
        _source.Current = [CreateDiagnostic("/a")];
        Assert.Equal(later, Assert.Single(_list.Check(null)).SinceMs);
    }

    [Fact]
    public void Check_SortsBySeverity_AndRemovesDuplicates()
    {
        _source.Current =
        [
            new Diagnostic(DiagnosticKinds.Draining, "", "Note", ""), CreateDiagnostic("/a"), CreateDiagnostic("/a"),
            new Diagnostic(DiagnosticKinds.KeyShared, "", "Danger", ""),
        ];
        Assert.Equal(["Danger", "Away", "Note"], _list.Check(null).Select(t => t.Text));
    }

    [Fact]
    public void Command_IsFirstCommandInRemedy()
    {
        Assert.Equal("sudo dmesg", CreateDiagnostic("/a").Command);
        Assert.Equal("", (CreateDiagnostic("/a") with { Remedies = "Wait" }).Command);
    }

    private static Diagnostic CreateDiagnostic(string folder) =>
        new(DiagnosticKinds.DonationUnavailable, folder, "Away", "Look at `sudo dmesg`, and at `df`");

    private sealed class FakeSource : IDiagnosticSource
    {
        public Diagnostic[] Current { get; set; } = [];

        public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot) => Current;
    }
}
