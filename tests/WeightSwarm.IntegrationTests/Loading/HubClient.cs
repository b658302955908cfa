using WeightSwarm.IntegrationTests.Daemon.Support;

namespace WeightSwarm.IntegrationTests.Loading;

/// <summary>The hub's own programs for JavaScript, from npm, at the versions of their lock files.</summary>
internal static class HubClient
{
    // Half a gigabyte, for the larger of them.
    private static readonly TimeSpan _installsWithin = TimeSpan.FromMinutes(10);

    /// <summary>Runs a script of a folder beside the tests; its packages are installed on first use.</summary>
    public static async Task<RunResult> RunAsync(string folder, string script, params string[] arguments)
    {
        var place = Path.Combine(AppContext.BaseDirectory, "Loading", folder);
        // npm writes this file last.
        if (!File.Exists(Path.Combine(place, "node_modules", ".package-lock.json")))
            (await RunResult.OfAsync(
                "npm", ["ci", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"], place,
                _installsWithin)).Succeeded();
        return await RunResult.OfAsync("node", [Path.Combine(place, script), .. arguments]);
    }
}
