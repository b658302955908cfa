using System.Collections.Immutable;

namespace WeightSwarm.Tests.Core.Replication.Planning.Ranking;

/// <summary>Closed-loop planning when most free space is in one autonomous system.</summary>
public sealed class LocationLimitLoopTests(ITestOutputHelper output)
{
    /// <summary>16 of 20 nodes (four fifths of the space) are in AS 1; AS 2 and AS 3 have two each.</summary>
    private static readonly ImmutableArray<(uint Asn, string Country)> _mostInOne =
        [.. Enumerable.Range(0, 20).Select(n => n < 16 ? (1u, "DE") : n < 18 ? (2u, "FR") : (3u, "NL"))];

    private ulong _seeds = 2;

    [Theory]
    [InlineData(0)]
    [InlineData(600)]
    public void MostSpaceInOneAs_GetsAtMostHalfOfTheCopies(long delayMs)
    {
        for (ulong seed = 1; seed <= _seeds; seed++)
        {
            var loop = new ClosedLoop(CreateOptions(seed, _mostInOne) with { MaxDelayMs = delayMs });
            loop.Run(120_000);
            var maxCopies = loop.GetMaxCopiesIn(p => p.Asn == 1);
            output.WriteLine($"seed {seed}: {maxCopies} copies in AS1, {loop.Cancelled} cancelled");
            Assert.True(loop.CopiesBySlice.All(c => c == 5), $"seed {seed}: {string.Join(' ', loop.CopiesBySlice)}");
            Assert.True(maxCopies <= 3, $"seed {seed}: {maxCopies} of 5 copies in AS1");
        }
    }

    [Fact]
    public void MostSpaceInOneCountry_GetsAtMostTwoThirdsOfTheCopies()
    {
        var locations = _mostInOne.Select((p, n) => (p.Asn == 1 ? (uint)(100 + n) : p.Asn, p.Country));
        for (ulong seed = 1; seed <= _seeds; seed++)
        {
            var loop = new ClosedLoop(CreateOptions(seed, [.. locations]));
            loop.Run(120_000);
            Assert.True(loop.CopiesBySlice.All(c => c == 5), $"seed {seed}: {string.Join(' ', loop.CopiesBySlice)}");
            var maxCopies = loop.GetMaxCopiesIn(p => p.Country == "DE");
            Assert.True(maxCopies <= 4, $"seed {seed}: {maxCopies} of 5 copies in DE");
        }
    }

    [Fact]
    public void SingleAs_GetsAllCopies()
    {
        for (ulong seed = 1; seed <= _seeds; seed++)
        {
            var loop = new ClosedLoop(CreateOptions(seed, [.. Enumerable.Repeat((1u, "DE"), 20)]));
            loop.Run(120_000);
            Assert.True(loop.CopiesBySlice.All(c => c == 5), $"seed {seed}: {string.Join(' ', loop.CopiesBySlice)}");
            Assert.True(loop.OpenClaims == 0, $"seed {seed}: the nodes keep claiming");
        }
    }

    [Fact]
    [Trait("takes", "soak")]
    public void Limits_HoldWithMoreSeeds()
    {
        _seeds = 10;
        MostSpaceInOneAs_GetsAtMostHalfOfTheCopies(delayMs: 0);
        MostSpaceInOneAs_GetsAtMostHalfOfTheCopies(delayMs: 600);
        MostSpaceInOneCountry_GetsAtMostTwoThirdsOfTheCopies();
        SingleAs_GetsAllCopies();
    }

    /// <summary>The only node outside AS 1 takes one copy, and nodes in AS 1 make the rest.</summary>
    [Fact]
    public void CrowdedAs_GetsTheCopiesThatFitNowhereElse()
    {
        var options = CreateOptions(1, [.. Enumerable.Range(0, 20).Select(n => (n < 19 ? 1u : 2u, ""))]) with
        {
            MaxDelayMs = 100,
        };
        var loop = new ClosedLoop(options);
        loop.Run(120_000);
        Assert.All(loop.CopiesBySlice, copies => Assert.Equal(5, copies));
        Assert.Equal(options.Slices, loop.CountHeldBy(19));
        Assert.Equal(4, loop.GetMaxCopiesIn(p => p.Asn == 1));
    }

    private static LoopOptions CreateOptions(ulong seed, ImmutableArray<(uint, string)> locations) => new()
    {
        Seed = seed,
        Nodes = locations.Length,
        Slices = 16,
        Copies = 5,
        Locations = locations,
    };
}
