using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Export.Endpoint;

/// <summary>Runs Hugging Face's JavaScript clients, installed from npm at the versions in their lock files.</summary>
internal static class HubClient
{
    // The larger client is half a gigabyte.
    private static readonly TimeSpan _installTimeout = TimeSpan.FromMinutes(10);

    /// <summary>Runs a script from a folder next to the tests, installing its packages on first use.</summary>
    public static async Task<RunResult> RunAsync(string folder, string script, params string[] arguments)
    {
        var packageFolder = Path.Combine(AppContext.BaseDirectory, "Export/Endpoint", folder);
        // npm writes this file last.
        if (!File.Exists(Path.Combine(packageFolder, "node_modules", ".package-lock.json")))
            (await RunResult.RunAsync(
                "npm", ["ci", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"], packageFolder,
                _installTimeout)).Succeeded();
        // The tester's HF_* variables could hide a fault.
        var path = $"PATH={Environment.GetEnvironmentVariable("PATH")}";
        return await RunResult.RunAsync("env", ["-i", path, "node", Path.Combine(packageFolder, script), .. arguments]);
    }
}
