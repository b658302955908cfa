using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Tests.Node.Storage.Scrub;

namespace WeightSwarm.Tests.Node.Monitoring.Diagnostics;

public sealed class DiagnosticListTests
{
    private readonly JumpingTime _time = new(1_800_000_000_000);
    private readonly Source _source = new();
    private readonly DiagnosticList _list;

    public DiagnosticListTests() => _list = new DiagnosticList([_source], new Clock(_time));

    [Fact]
    public async Task Look_KeepsSinceWhen_UntilTheCauseIsGone()
    {
        var began = _time.UnixMs;
        _source.Now = [About("/a")];
        Assert.Equal(began, Assert.Single(await LookAsync()).SinceMs);
        _time.Take(3_600_000);
        _source.Now = [About("/a") with { Text = "In other words" }, About("/b")];
        var later = _time.UnixMs;
        Assert.Equal([("/a", began), ("/b", later)], (await LookAsync()).Select(t => (t.About, t.SinceMs)));

        _source.Now = [];
        Assert.Empty(await LookAsync());
        _source.Now = [About("/a")];
        Assert.Equal(later, Assert.Single(await LookAsync()).SinceMs);
    }

    [Fact]
    public async Task Look_GravestFirst_AndOneOfEachMatter()
    {
        _source.Now =
        [
            new Diagnostic(DiagnosticKinds.Draining, "", "Note", ""), About("/a"), About("/a"),
            new Diagnostic(DiagnosticKinds.KeyShared, "", "Danger", ""),
        ];
        Assert.Equal(["Danger", "Away", "Note"], (await LookAsync()).Select(t => t.Text));
    }

    [Fact]
    public void Command_IsTheFirstOfTheRemedy()
    {
        Assert.Equal("sudo dmesg", About("/a").Command);
        Assert.Equal("", (About("/a") with { Remedy = "Wait" }).Command);
    }

    private static Diagnostic About(string folder) =>
        new(DiagnosticKinds.DonationUnavailable, folder, "Away", "Look at `sudo dmesg`, and at `df`");

    private Task<IReadOnlyList<Diagnostic>> LookAsync() => _list.CheckAsync(CancellationToken.None);

    private sealed class Source : IDiagnosticSource
    {
        public Diagnostic[] Now { get; set; } = [];

        public Task<IEnumerable<Diagnostic>> CheckAsync(CancellationToken cancellation) =>
            Task.FromResult<IEnumerable<Diagnostic>>(Now);
    }
}
