using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>Fails a test whose daemon had a background error, which the daemon itself only reports.</summary>
internal static class BackgroundErrors
{
    /// <summary>Checks a daemon's log. An error whose line contains <paramref name="expected"/> is allowed.</summary>
    public static void AssertNone(IEnumerable<string> log, string? expected)
    {
        var errors = log.Where(line => line.Contains(BackgroundFailureHandler.LogMarker, StringComparison.Ordinal))
            .Where(line => expected is null || !line.Contains(expected, StringComparison.Ordinal)).ToList();
        Assert.True(errors.Count == 0, $"a daemon had unexpected background errors:\n{string.Join('\n', errors)}");
    }
}
