using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Tests.Node.Storage.Scrub;

namespace WeightSwarm.Tests.Node.Monitoring.Diagnostics;

public sealed class TroubleListTests
{
    private readonly JumpingTime _time = new(1_800_000_000_000);
    private readonly Source _source = new();
    private readonly TroubleList _list;

    public TroubleListTests() => _list = new TroubleList([_source], new Clock(_time));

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
            new Trouble(TroubleKinds.Draining, "", "Note", ""), About("/a"), About("/a"),
            new Trouble(TroubleKinds.KeyShared, "", "Danger", ""),
        ];
        Assert.Equal(["Danger", "Away", "Note"], (await LookAsync()).Select(t => t.Text));
    }

    [Fact]
    public void Command_IsTheFirstOfTheRemedy()
    {
        Assert.Equal("sudo dmesg", About("/a").Command);
        Assert.Equal("", (About("/a") with { Remedy = "Wait" }).Command);
    }

    private static Trouble About(string folder) =>
        new(TroubleKinds.DonationAway, folder, "Away", "Look at `sudo dmesg`, and at `df`");

    private Task<IReadOnlyList<Trouble>> LookAsync() => _list.LookAsync(CancellationToken.None);

    private sealed class Source : ITroubleSource
    {
        public Trouble[] Now { get; set; } = [];

        public Task<IEnumerable<Trouble>> LookAsync(CancellationToken cancellation) =>
            Task.FromResult<IEnumerable<Trouble>>(Now);
    }
}
